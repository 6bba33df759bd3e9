import { linesToKeep } from '../../guest/recover/by-hand.ts';
import { neededHaHolds } from '../../replication/lost-changes/keep-steps.ts';
import type { RecoveryGuest, RecoveryState } from './cluster-state.ts';

/** These lines keep the disks on a guest's failed node while HA runs it on one of `hosts`. */
export function linesToKeepOldDisks(
  { detail: guest, jobs }: RecoveryGuest,
  hosts: readonly string[],
  { holdings: { ha }, haSetup, members }: RecoveryState,
): readonly string[] {
  const isShown = (vmid: number) => vmid === guest.vmid || members.some(({ detail }) => detail.vmid === vmid);
  const holds = neededHaHolds([{ guest, node: guest.node, hosts }], ha).filter(({ vmid }) => isShown(vmid));
  return linesToKeep(jobs, holds, haSetup);
}
