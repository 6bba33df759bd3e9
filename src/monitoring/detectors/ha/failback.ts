import { parseRankedNodes } from '../../../core/ha.ts';
import type { HaMemory } from './memory.ts';

/** Finds out whether HA will move a guest home. On Proxmox VE 9 that is a setting of the guest, on 8 one of its group. */

export const sidOfVmid = ({ services }: Pick<HaMemory, 'services'>, vmid: number): string =>
  services[`vm:${vmid}`] ? `vm:${vmid}` : `ct:${vmid}`;

/** It is undefined for a guest that HA does not manage or has no node in mind for, and while that is not known. */
export function willFailBack(memory: HaMemory, vmid: number, home: string): boolean | undefined {
  const service = memory.services[sidOfVmid(memory, vmid)];
  if (service?.failback !== undefined) return service.failback;
  const group = memory.config?.['/cluster/ha/groups']?.answer?.find((row) => row.group === service?.group);
  if (!service || !group) return undefined;
  if (group.nofailback) return false;
  // A node outside the group ranks below all that are in it (pve-ha-manager 4.0).
  const rank = (node: string) => parseRankedNodes(group.nodes).find(({ name }) => name === node)?.priority ?? -1;
  return rank(home) > rank(service.node) ? true : undefined;
}
