import { parseRankedNodes } from '../../../core/ha.ts';
import { HaGroupRow } from '../../../core/pve/answers/ha.ts';
import { readableRows } from '../read-answers.ts';
import type { HaMemory } from './memory.ts';

/** Finds out whether HA will move a guest home. On Proxmox VE 9 that is a setting of the guest, on 8 one of its group. */

export const HA_GROUPS_ENDPOINT = '/cluster/ha/groups';

export const sidOfVmid = ({ services }: Pick<HaMemory, 'services'>, vmid: number): string =>
  services[`vm:${vmid}`] ? `vm:${vmid}` : `ct:${vmid}`;

/** It is undefined for a guest that HA does not manage or has no node in mind for, and while that is not known. */
export function willFailBack(memory: HaMemory, vmid: number, home: string): boolean | undefined {
  const service = memory.services[sidOfVmid(memory, vmid)];
  if (service?.failback !== undefined) return service.failback;
  const group = memory.groups?.[service?.group ?? ''];
  if (!service || !group) return undefined;
  if (group.nofailback) return false;
  // A node outside the group ranks below all that are in it (pve-ha-manager 4.0).
  const rank = (node: string) => group.priorities[node] ?? -1;
  return rank(home) > rank(service.node) ? true : undefined;
}

export function seeHaGroups(memory: HaMemory, data: unknown): void {
  if (!Array.isArray(data)) return;
  const groups = readableRows(HaGroupRow, data).flatMap(({ group, nodes, nofailback }) => {
    if (nodes === undefined) return [];
    const priorities = Object.fromEntries(parseRankedNodes(nodes).map(({ name, priority }) => [name, priority]));
    return [[group, { nofailback, priorities }] as const];
  });
  memory.groups = Object.fromEntries(groups);
}

/** It is in seconds. */
const ASK_GROUPS_EVERY = 30;

/** Groups are read only while a guest in one has changes to lose. */
export function haGroupsToAsk(memory: HaMemory, at: number): string[] {
  const endangeredJobs = Object.values(memory.aftermath ?? {}).flatMap(({ jobs }) => Object.values(jobs));
  const isAnyInGroup = endangeredJobs.some(({ vmid }) => {
    const service = memory.services[sidOfVmid(memory, vmid)];
    return service?.group !== undefined && service.failback === undefined;
  });
  const isDue = Math.abs(at - (memory.groupsAskedAt ?? 0)) >= ASK_GROUPS_EVERY;
  return isAnyInGroup && isDue ? [HA_GROUPS_ENDPOINT] : [];
}
