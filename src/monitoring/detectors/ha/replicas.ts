import { MINUTE } from '../../../core/basics/time-units.ts';
import { failedWhileSending } from '../../../core/ha/old-copies.ts';
import { toBotClock } from '../nodes/evidence.ts';
import { completeReplicationJobs, type PolledReplicationJob, readPolledReplicationJobs } from '../replication/job.ts';
import { countMissedEndangeredJobs } from './aftermath.ts';
import { recheckAllDisks, seeMissingVolume } from './disk-checks.ts';
import { unfinishedFailoverOf } from './failover.ts';
import { type HaContext, sidOfVmid } from './memory.ts';
import { findMissedOutage, forgetRemovedJobs, noteJobsDisabledByOutage } from './missed-outage.ts';
import { namesMissingDisk } from './missing-disks.ts';

/** Remembers the replication jobs and their last syncs, from which the data loss of a failover is worked out. */

/** Takes in the answer of `/cluster/replication`. */
export function seeConfiguredReplicas(context: HaContext, data: unknown): void {
  if (!Array.isArray(data)) return;
  const { memory } = context;
  const listed = completeReplicationJobs(data);
  const areAllKnown = listed.every((job) => {
    const { guest, target, disabled = false } = memory.jobs[job.id] ?? {};
    return guest === job.guest && target === job.target && disabled === isPaused(job);
  });
  if (!areAllKnown || listed.length !== Object.keys(memory.jobs).length) {
    memory.jobs = Object.fromEntries(
      listed.map((job) => {
        const { id, guest, target } = job;
        return [id, isPaused(job) ? { guest, target, disabled: true } : { guest, target }];
      }),
    );
    recheckAllDisks(context);
  }
  countMissedEndangeredJobs(memory);
  forgetRemovedJobs(memory);
  noteJobsDisabledByOutage(context);
}

/** A job that is being removed deletes its copy, also if it is disabled (pve-guest-common 6.0). */
const isPaused = ({ disable, remove_job }: Pick<PolledReplicationJob, 'disable' | 'remove_job'>): boolean =>
  disable && remove_job === undefined;

/** An error on the target comes through ssh, so one without that word is about the source. */
const isSourceVolumeMissing = ({ world }: HaContext, error = ''): boolean =>
  namesMissingDisk(error, world) && !/\bssh\b/.test(error);

/** Takes in the answer of `/nodes/N/replication`. */
export function seeReplicaStates(context: HaContext, node: string, data: unknown): void {
  const { memory } = context;
  for (const row of readPolledReplicationJobs(data)) {
    const { id, guest, source, target, last_sync: lastSync } = row;
    if (guest === undefined) continue;
    memory.jobs[id] ??= { guest, target };
    if (isPaused(row)) memory.jobs[id].disabled = true;
    else if (memory.jobs[id].disabled) delete memory.jobs[id].disabled;
    if (row.fail_count > 0 && isSourceVolumeMissing(context, row.error))
      seeMissingVolume(context, sidOfVmid(memory, guest), node);

    findMissedOutage(context, node, guest, row);
    seeEndangeredRun(context, node, row);
    if (lastSync <= 0) noteJobWithoutSync(context, node, guest, row);
    // A reversed job has `last_sync` 0. Its forward replica, which a failover starts from, stays remembered.
    if (lastSync <= 0) continue;
    // Until the guest runs again, only its failed node has anything newer to send.
    const failedNode = unfinishedFailoverOf(memory.services[sidOfVmid(memory, guest)])?.from;
    if (failedNode !== undefined && failedNode !== node && failedNode !== target) continue;
    const due = startOfNextRun(row);
    const stored = memory.replicas[id];
    // Only a migration takes a job's state to the other node. So that guest had left before the outage.
    const { open: outage, online } = memory.nodes[target] ?? {};
    if (outage && !online && stored?.source === target && lastSync >= stored.lastSync)
      outage.stillDown = outage.stillDown.filter(({ vmid }) => vmid !== guest);
    // Most rows say the same as before.
    const isUnchanged =
      stored?.lastSync === lastSync && stored.due === due && stored.source === source && stored.target === target;
    if (!isUnchanged || stored.isPast) memory.replicas[id] = { guest, target, source, lastSync, due };
  }
  noteJobsDisabledByOutage(context);
}

/** Returns when the run after the last successful one begins, or has begun. */
function startOfNextRun({ pid, disable, last_try, next_sync, last_sync }: PolledReplicationJob): number | undefined {
  const isRunning = pid !== undefined;
  if (disable && !isRunning) return undefined;
  const start = isRunning ? last_try : next_sync;
  return start > last_sync ? start : undefined;
}

function seeEndangeredRun({ memory }: HaContext, source: string, row: PolledReplicationJob): void {
  for (const node in memory.aftermath) {
    const job = memory.aftermath[node]?.jobs[row.id];
    // A migration brings the last run along. So a guest that is home without one had only its config moved back.
    if (job?.fate === 'overwritten' && source === node && row.last_sync <= 0 && isPaused(row) && !job.replicatesAgain)
      job.fate = 'in-use';
    if (!job || job.fate) continue;
    job.run = {
      source,
      target: row.target,
      dueAt: toBotClock(memory, source, row.next_sync || retryTime(row)),
      isDisabled: isPaused(row),
      isRunning: row.pid !== undefined,
      isBeingRemoved: row.remove_job !== undefined,
    };
    // A node that was off still shows the failure from before the guest last ran on the other one.
    const isSinceOutage = toBotClock(memory, source, row.last_try) >= (job.lostAt ?? 0);
    if (row.target === node && isSinceOutage && failedWhileSending(row.error)) job.wasWrittenTo = true;
  }
}

/** Proxmox names no next run while the target is away, but the pause after a failure is fixed (pve-guest-common 6.0). */
const retryTime = ({ last_try, fail_count }: PolledReplicationJob): number =>
  last_try + (fail_count <= 3 ? 5 * fail_count : 30) * MINUTE;

/** A guest goes on writing for up to this long after it was told to shut down. */
const SHUTDOWN_TAKES = 3 * MINUTE;

/** A job that leads to an absent node and has no last run may be the only sign that its guest was taken from there. */
function noteJobWithoutSync(context: HaContext, source: string, vmid: number, row: PolledReplicationJob): void {
  const { memory, world } = context;
  const { id, target } = row;
  const { open: outage, lastOnline } = memory.nodes[target] ?? {};
  if (memory.aftermath?.[target]?.jobs[id] || outage?.rescue.some(({ job }) => job === id)) return;
  const rescue = { job: id, returns: target };
  const replica = memory.replicas[id];
  const isManaged = sidOfVmid(memory, vmid) in memory.services;
  if (!outage?.wasAway) return;
  // Monitoring began after the failover.
  if (!replica && lastOnline === undefined && !outage.guests.some((guest) => guest.vmid === vmid))
    outage.rescue.push(rescue);
  if (replica?.source !== target || replica.target !== source) return;

  if (!isManaged) {
    // Somebody may have moved it before its node was missed, as when the cluster had no quorum.
    outage.takenAway = [...new Set([...(outage.takenAway ?? []), vmid])];
  } else if (outage.movedStopped.some((guest) => guest.vmid === vmid)) {
    // HA takes stopped guests too, and this one may have written after its last replication.
    if ((world.power.stops[vmid] ?? 0) + SHUTDOWN_TAKES > replica.lastSync) outage.rescue.push(rescue);
  }
}
