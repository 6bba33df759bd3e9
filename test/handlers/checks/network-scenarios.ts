import type { NetworkCard } from '../../../src/core/cluster/cluster.ts';
import type { Defaults } from '../../../src/core/site/house-rules.ts';
import { defaults } from '../../support/commands/call-command.ts';
import { card } from '../../support/commands/fake-cluster-reader.ts';
import { around, guest, ssh, world } from '../../support/commands/scenario.ts';
import { reboot } from './sample-changes.ts';

/** Each container has the address 10.1.0.<vmid> on vmbr0, and the gateway 10.1.0.1. */
export const wired = (vmid: number, parts: Partial<NetworkCard>) =>
  guest(vmid, { networks: [{ ...card(`10.1.0.${vmid}/24`), ...parts }] });
export const config = (parts: Partial<Defaults>) => around({ defaults: { ...defaults, ...parts } });
export const knownAs = (address: string) =>
  world({ membership: { members: [{ name: 'ovh1', online: true, votes: 1, address }] } });
export const lostWith = (config: Record<string, string>) =>
  ssh({ lostGuest: async () => ({ quorate: true, member: false, config }) });
export const reboot2 = reboot({ node: 'ovh2' });
