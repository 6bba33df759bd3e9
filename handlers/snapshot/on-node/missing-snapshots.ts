import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { Guest, Snapshot, Snapshots } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { otherNodeOfJob } from '../../../src/core/ha/old-copies.ts';
import { deleteSnapshotStep } from '../../../src/core/operations/snapshots.ts';
import { GUEST_TOOL } from '../../../src/core/pve/type-words.ts';
import type { DisksOnNode } from '../../guest/disks-on-node.ts';
import { readJobsWithState } from '../../guest/snapshots.ts';

/** Proxmox fails to delete a snapshot that the disks lack, and leaves the guest locked, unless it is forced (VE 9.2). */

export const forcedDeletionLine = ({ type, vmid }: Guest, name: string): string =>
  `${GUEST_TOOL[type]} delsnapshot ${vmid} ${name} --force 1`;

/** Where ZFS cannot be read, a snapshot is in doubt if a node of the guest's replication has been down since. */
export async function mayBeMissing(guest: Guest, { at }: Snapshot, disks: DisksOnNode, context: PlanContext) {
  if (disks.kind === 'seen') return false;
  const [jobs, nodes] = await Promise.all([readJobsWithState(guest, context), context.everything.nodes()]);
  const ends = jobs.flatMap(({ job }) => [guest.node, otherNodeOfJob(job, guest)]);
  const age = toSeconds(context.clock.now()) - at;
  return nodes.some(({ name, online, uptime = age }) => ends.includes(name) && (!online || uptime < age));
}

export const uncheckedFact = ({ node, vmid }: Guest, name: string, consequence: string): Fact => ({
  label: 'Not checked',
  value: `after a failover, the disks may lack this snapshot. ${consequence}. To check, run on ${node}: zfs list -t snapshot | grep -e '-${vmid}-.*@${name} '`,
  stands: 'in-summary',
});

/** Returns the latest time at which the guest may have been rolled back, or `since` if it was not. */
async function lastRollbackSince(since: number, { node, vmid }: Guest, { everything }: PlanContext): Promise<number> {
  const found = await unlessFailed(() => everything.tasks(node, { since, vmid }));
  if (!found) return Infinity;
  const rollbacks = found.tasks.filter(({ type }) => type.endsWith('rollback'));
  return Math.max(found.cutAt ?? since, ...rollbacks.map(({ end }) => end ?? Infinity));
}

/**
 * Force also skips Proxmox's care for replication. So a snapshot that is only in doubt is forced once every job is past
 * it, and past any rollback to it, since the next run would start from there.
 */
export async function planSnapshotDeletion(guest: Guest, snapshot: Snapshot, disks: DisksOnNode, context: PlanContext) {
  const { name, at } = snapshot;
  let force = disks.missing.some((one) => one.name === name);
  if (!force && (await mayBeMissing(guest, snapshot, disks, context))) {
    const [jobs, { base }] = await Promise.all([readJobsWithState(guest, context), context.reader.snapshots(guest)]);
    const neededUntil = name === base ? await lastRollbackSince(at, guest, context) : at;
    force = jobs.every(({ state }) => state && state.lastGoodRun > neededUntil);
  }
  return deleteSnapshotStep(guest, name, at, force);
}

/** A snapshot that no disk has is not in the way of a rollback to an older one. */
export function withoutConfigOnly(list: Snapshots, disks: DisksOnNode): Snapshots {
  if (disks.kind !== 'seen') return list;
  const nowhere = disks.missing.filter(({ name }) => !disks.zfs.snapshots.some((one) => one.name === name));
  return { ...list, all: list.all.filter(({ name }) => !nowhere.some((one) => one.name === name)) };
}
