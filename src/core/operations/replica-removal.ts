import { toSeconds } from '../basics/time-units.ts';
import type { ClusterReader, ReplicationJob } from '../cluster/cluster.ts';
import { unlessFailed } from '../failure.ts';
import { hasNoDisk, readLocalDisks } from '../ha/old-copies.ts';
import type { TimedTrace } from '../plans/probe.ts';
import { ReplicationStateRow } from '../pve/answers/replication.ts';
import { apiReads } from '../pve/api-reads.ts';
import { findReplicationCause } from '../pve/replication-cause.ts';
import { replicationStateFrom } from '../pve/replication-jobs.ts';
import { isCdOrCloudInit } from '../pve/volumes.ts';
import { locateGuest, probeAnswer, stepStartOnNodeMs } from './lookups.ts';
import type { Condition, ProbedCluster } from './operation.ts';
import { fetchReplicationJob } from './replication.ts';

/** These conditions follow the removal of a replication job, and look at what it leaves on its target. */

declare module '../plans/probe.ts' {
  interface Probes {
    /** Looks at what the removal of a job has left of the volumes that `target` had `before`. */
    'replica-left': { readonly id: string; readonly target: string; readonly before: readonly string[] };
  }
}

export const REPLICA_DELETED = {
  onlyWaits: true,
  /** The scheduler deletes the copy first and the job after it; a target that is off keeps both (PVE 9.2, source). */
  async probe(cluster, wanted, trace) {
    const job = await fetchReplicationJob(cluster, wanted.id);
    if (!job) return probeAnswer('done', `replication job ${wanted.id} is gone`);
    const error = await unlessFailed(() => whyRemovalFailed(cluster, job, trace));
    const absent = probeAnswer('absent', `replication job ${wanted.id} to ${job.target} has not been removed`);
    if (error === undefined) return absent;
    // A removal can also fail after it has deleted the copy.
    const { there } = (await listReplica(cluster.freshReader(), job.guest, job.target)) ?? {};
    const found = there
      ? `${job.target} now has ${there.join(', ') || 'no volume of the guest'}`
      : `The volumes on ${job.target} could not be listed`;
    return { ...absent, gaveUp: `${absent.evidence}: ${error}\n${found}`, taskError: error };
  },
} satisfies Condition<'replication-removed'>;

/** Lists a guest's ZFS volumes on its own node and on `target`. The result is undefined if that proves nothing. */
export function listReplica(reader: ClusterReader, vmid: number, target: string) {
  return unlessFailed(async () => {
    const guest = (await reader.guests()).find((one) => one.vmid === vmid);
    if (!guest) return undefined;
    const [here, there] = await Promise.all([
      readLocalDisks(guest, reader),
      readLocalDisks({ ...guest, node: target }, reader),
    ]);
    return there.length > 0 || (await hasNoDisk(guest, target, reader)) ? { here, there } : undefined;
  });
}

/** `blocking` are the volumes that stayed and have the name of one that a new job would send. */
export type ReplicaLeft = {
  readonly isJobGone?: boolean;
  readonly error?: string;
  readonly volumes?: Readonly<Record<'gone' | 'stayed' | 'blocking', readonly string[]>>;
};

export const REPLICA_LEFT = {
  onlyWaits: true,
  /** Proxmox deletes only the volumes that have a snapshot of the job (PVE 9.2). */
  async probe(cluster, { id, target, before }, trace) {
    const job = await fetchReplicationJob(cluster, id);
    // The job can go between the two reads, and then has no status.
    const error = job && (await unlessFailed(() => whyRemovalFailed(cluster, job, trace)));
    if (job && !error) return probeAnswer('running', `Proxmox removes replication job ${id} at its next round`);
    const found = await listReplica(cluster.freshReader(), Number.parseInt(id, 10), target);
    const volumes = found && {
      gone: before.filter((volid) => !found.there.includes(volid)),
      stayed: found.there,
      blocking: found.there.filter((volid) => found.here.includes(volid) && !isCdOrCloudInit(volid)),
    };
    const result = { isJobGone: !job, ...(error && { error }), ...(volumes && { volumes }) } satisfies ReplicaLeft;
    return { ...probeAnswer('done', `${target} was checked`), result };
  },
} satisfies Condition<'replica-left'>;

/** Only its log tells a removal that failed from an ordinary run that failed just before. */
async function whyRemovalFailed(cluster: ProbedCluster, { id, guest }: ReplicationJob, trace: TimedTrace) {
  const { node } = (await locateGuest(cluster, guest)) ?? {};
  if (node === undefined) return undefined;
  const state = replicationStateFrom(await cluster.read(apiReads.replicationStatus(node, id), ReplicationStateRow));
  if (state.running || state.failCount === 0) return undefined;
  if (state.lastTry < toSeconds(await stepStartOnNodeMs(cluster, node, trace))) return undefined;
  const log = await cluster.freshReader().replicationLog(node, id);
  const hasFailed = ['start job removal', 'job with error'].every((words) => log.some((line) => line.includes(words)));
  return hasFailed ? findReplicationCause(log, state)?.quote : undefined;
}
