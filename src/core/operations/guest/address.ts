import { reachableAddresses } from '../../cluster/networks.ts';
import type { ApiCall, PlannedStep } from '../../plans/plan.ts';
import type { GuestRef } from '../../pve/guest-label.ts';
import { fetchGuestStatus, probeAnswer } from '../lookups.ts';
import type { Condition } from '../operation.ts';
import { replaceSettingStep } from './config.ts';

/** The address of a container is part of the line of its network card. That of a VM has a line for cloud-init. */

declare module '../../plans/probe.ts' {
  interface Probes {
    'ct-has-address': { readonly node: string; readonly vmid: number; readonly card: string; readonly cidr: string };
  }
}

/** `awaited` is the fixed IPv4 address that a running container must then have. */
export function addressStep(
  guest: GuestRef,
  key: string,
  line: { readonly before: string; readonly after: string },
  awaited?: { readonly card: string; readonly cidr: string },
): PlannedStep<ApiCall> {
  const step = replaceSettingStep(guest, key, line);
  if (!awaited) return step;
  const probe = { kind: 'ct-has-address', node: guest.node, vmid: guest.vmid, ...awaited } as const;
  return { ...step, settle: { probe, seconds: 15 }, otherwise: 'check the address and the gateway' };
}

export const CT_HAS_ADDRESS = {
  onlyWaits: true,
  /** Where `ip` fails in a running container, Proxmox only warns and saves the new line (pve-container 6.1, source). */
  async probe(cluster, { node, vmid, card, cidr }) {
    const status = await fetchGuestStatus(cluster, { node, type: 'lxc', vmid });
    if (!status) return probeAnswer('unknown', `CT ${vmid} is not on ${node}`);
    if (status.status === 'stopped') return probeAnswer('already', `CT ${vmid} gets ${cidr} at its next start`);
    const addresses = reachableAddresses(await cluster.freshReader().containerInterfaces({ node, vmid }), card);
    const evidence = `${card} in CT ${vmid} has ${addresses.join(', ') || 'no address'}`;
    return probeAnswer(addresses.includes(cidr) ? 'already' : 'absent', evidence);
  },
} satisfies Condition<'ct-has-address'>;
