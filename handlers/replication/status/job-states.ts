import type { ShownOutcome } from '../../../src/core/alerts/outcome.ts';
import { toSeconds } from '../../../src/core/basics/time-units.ts';
import type { CardText } from '../../../src/core/chat/card.ts';
import type { Guest, Node, ReplicationJob } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext, ReadContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { disksOfCopy } from '../../../src/core/pve/copied-disks.ts';
import { readReplicationError } from '../../../src/core/pve/replication-cause.ts';
import {
  findLongRun,
  hasMadeReplica,
  isReplicaCurrent,
  isRestoredSinceRun,
  NOT_COPIED_SINCE_RESTORE,
  type QueuedReplicationState,
  replicationHealth,
  withReplicationQueue,
} from '../../../src/core/pve/replication-health.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { formatAge } from '../../../src/core/text/format.ts';
import { asOptional } from '../../../src/core/waiting/bystanders.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { askEachNode } from '../../cluster/reading/per-node.ts';
import type { JobWithState } from '../../guest/snapshots.ts';

export interface ReplicationJobStates {
  /** The `error` of a failing job is the quote from its log. */
  readonly byJob: ReadonlyMap<string, QueuedReplicationState>;
  /** Nodes that are up and did not answer. */
  readonly unreachable: readonly string[];
}

/** Only the node a guest is on now knows the state of its jobs (Proxmox VE 9.1). */
export async function readReplicationJobStates(
  nodes: readonly Node[],
  { reader }: ReadContext,
): Promise<ReplicationJobStates> {
  const online = nodes.filter((node) => node.online).map(({ name }) => name);
  const answers = await askEachNode(online, (node) => reader.replicationState(node));
  const jobs = [...answers].flatMap(([node, ofNode]) => withReplicationQueue(ofNode).map((state) => ({ node, state })));
  const states = await mapWithLimit(jobs, async ({ node, state }) => {
    if (state.failCount === 0) return state;
    const { quote } = await asOptional(() => readReplicationError(reader, node, state));
    return { ...state, error: quote };
  });
  return {
    byJob: new Map(states.map((state) => [state.id, state])),
    unreachable: online.filter((node) => !answers.has(node)),
  };
}

/**
 * Says how a job stands, in the words of a table. `well` means that it needs no attention. `now` is in epoch seconds.
 */
export function describeJobState(
  job: ReplicationJob,
  state: QueuedReplicationState | undefined,
  now: number,
  zone: string,
): { readonly text: string; readonly why?: string; readonly well: boolean } {
  const removal = { text: 'being removed', well: true };
  if (!state) return job.removing ? removal : { text: 'unknown', why: 'its node does not answer', well: false };
  const { failCount, error, nextSync, running } = state;
  const failed = failCount === 1 ? 'failed once' : `failed ${failCount} times`;
  const holder = findLongRun(state.queue, now);
  let holdUp = running ? ', running now' : '';
  if (holder) {
    const age = formatAge(now - holder.lastTry);
    holdUp = holder.id === job.id ? `, running for ${age}` : `, waits for job ${holder.id}`;
  }
  switch (replicationHealth({ ...job, ...state }, now, zone)) {
    case 'being-removed':
      return removal;
    case 'disabled':
      return { text: 'disabled', well: false };
    case 'running':
      return { text: 'running now', well: true };
    case 'failing':
      return { text: `${failed}${nextSync === 0 ? ', target offline' : holdUp}`, why: error, well: false };
    case 'never-synced':
      if (isRestoredSinceRun(state)) return { text: `${NOT_COPIED_SINCE_RESTORE}${holdUp}`, well: false };
      return { text: holdUp ? `not copied yet${holdUp}` : 'never run, or the guest has just moved', well: false };
    case 'overdue':
      return { text: `overdue${holdUp}`, well: false };
    case 'ok':
      return { text: 'OK', well: true };
  }
}

/** It is undefined if the replica is as recent as its schedule promises. */
export function whyReplicaIsStale({ job, state }: JobWithState, { clock, zone }: Pick<PlanContext, 'clock' | 'zone'>) {
  if (!state) return `the state of the replica on ${job.target} is unknown`;
  const now = toSeconds(clock.now());
  const health = replicationHealth({ ...job, ...state }, now, zone);
  if (isReplicaCurrent(health)) return undefined;
  if (!hasMadeReplica(state)) return `job ${job.id} has made no copy on ${job.target} yet`;
  return `job ${job.id} is ${health}, and its copy on ${job.target} is ${formatAge(now - state.replicaAt)} old`;
}

/** The command that makes a job copy now. Proxmox runs no job that is disabled. */
export const commandToReplicateNow = ({ id, disabled }: Pick<ReplicationJob, 'id' | 'disabled'>): CardText =>
  disabled ? commandText('replication enable', { job: id }) : commandText('replication run', { job: id });

/** A job may be disabled to keep what a failover has left on its target, so no advice enables it without saying so. */
export const adviceToEnableJob = (job: string, target: string): CardText =>
  cardText`copy any lost changes that only ${target} may still have, since this deletes them: ${commandText('replication enable', { job })}`;

/** Returns the ids of the jobs whose replica may be old, such as those to a node that is off on purpose. */
export function acceptedJobIds(jobs: readonly ReplicationJob[], outcomes: readonly ShownOutcome[]): Set<string> {
  const accepted = outcomes.filter(
    ({ question, isAccepted, missingDisk }) => question === 'replica' && isAccepted && !missingDisk,
  );
  const replicas = new Set(
    accepted.flatMap(({ guest, subject }) => (guest && subject ? `${guest.vmid} ${subject}` : [])),
  );
  return new Set(jobs.filter(({ guest, target }) => replicas.has(`${guest} ${target}`)).map(({ id }) => id));
}

/** It is undefined where the guest's config cannot be read. */
export async function readReplicaDisks(guest: Guest, reader: ReadContext['reader']) {
  const read = () => Promise.all([reader.guestDetailFromConfig(guest), reader.storages(guest.node)]);
  const [detail, storages] = (guest.status !== 'unknown' && (await unlessFailed(read))) || [];
  return detail && disksOfCopy('replica', detail, (id) => storages?.find((storage) => storage.id === id));
}
