import type { NodeInterface } from '../../../../src/core/cluster/networks.ts';
import { world } from '../../../support/commands/scenario.ts';
import { answers, config, text } from './scenario.ts';

export const interfaces = (...list: readonly Partial<NodeInterface>[]) =>
  answers({ nodeInterfaces: async () => list.map((one) => ({ name: 'vmbr0', subnets: [], ...one })) });
export const withIpv6 = config({ address6: 'fd00::{vmid}/64', gateway6: 'fd00::1' });
export const inRange = config({ address: '10.1.0.50-52/24' });
export const DHCP = { address: 'dhcp' };
export const TYPED = { address: '10.1.0.50' };
export const SAFE = { risks: [] };
export const danger = (...words: readonly (string | RegExp)[]) => ({ risks: [text(...words)] });

export const bridges = (...ovh1: string[]) => world({ bridges: { ovh1 } });
