import { ALERT_KEYS } from '../../../core/alerts/alert-keys.ts';
import type { DetectorWorld } from '../../../core/alerts/news.ts';
import type { Outcome, Verdict } from '../../../core/alerts/outcome.ts';
import { MINUTE } from '../../../core/basics/time-units.ts';
import {
  guestOfReplicationJob,
  isReplicationNodeAway,
  lastSyncOfJob,
  type ReplicationJobMemory,
  replicationIncident,
  skewOfReplicationSource,
} from './job.ts';
import type { ReplicationMemory } from './memory.ts';

/** Answers whether each replica is as recent as its schedule promises, with the verdicts that its alerts came from. */

/** In a large cluster a node is asked only every six minutes while none of its jobs is due. */
const VERDICT_LASTS = 10 * MINUTE;

const UNREAD: Verdict = { state: 'unknown', why: 'its node has not reported the state of its job' };
const RELIED_ON: Verdict = { state: 'unknown', why: 'its job is disabled, although HA relies on it' };
const LEFT_DISABLED: Verdict = { state: 'bad', why: 'its job was disabled during an outage, and is still off' };

export function replicaOutcomes(memory: ReplicationMemory, world: DetectorWorld, at: number): Outcome[] {
  if (!memory.begun) return [{ question: 'replica', state: 'unknown', why: 'the replication jobs were not read' }];
  const outcomes = Object.values(memory.jobs).flatMap((job) => outcomeOfJob(job, world, at) ?? []);
  for (const { id, target } of memory.unreported ?? []) {
    const guest = guestOfReplicationJob({ id, guest: undefined }, world);
    // A job stays while its guest is missing, and no node lists it then.
    if (id in memory.jobs || !(guest.vmid in world.guests)) continue;
    outcomes.push({ ...UNREAD, question: 'replica', guest, node: world.guests[guest.vmid]?.node, subject: target });
  }
  return outcomes;
}

/** A job that somebody has paused promises nothing. But HA may rely on it, or an outage may have left it so. */
function outcomeOfDisabledJob({ row }: ReplicationJobMemory, world: DetectorWorld): Outcome | undefined {
  const guest = guestOfReplicationJob(row, world);
  const about = { question: 'replica', guest, node: row.source, subject: row.target } as const;
  if (world.guests[guest.vmid]?.hastate === 'started') return { ...RELIED_ON, ...about };
  const node = world.outageThatDisabled?.(row.id);
  if (node === undefined) return undefined;
  const alsoCoveredBy = [ALERT_KEYS.node.of({ node }), `failover/${node}`];
  return { ...LEFT_DISABLED, ...about, alertKey: replicationIncident(row.id), alsoCoveredBy };
}

function outcomeOfJob(job: ReplicationJobMemory, world: DetectorWorld, at: number): Outcome | undefined {
  const { row, seenAt = 0, verdict = UNREAD } = job;
  if (row.remove_job !== undefined) return undefined;
  if (row.disable) return outcomeOfDisabledJob(job, world);
  const guest = guestOfReplicationJob(row, world);
  const isOutdated = at - seenAt > VERDICT_LASTS;
  if (isOutdated && !(guest.vmid in world.guests)) return undefined;
  const lastSync = lastSyncOfJob(row, world);
  return {
    ...(isOutdated || isReplicationNodeAway(row.source, world) ? UNREAD : verdict),
    question: 'replica',
    guest,
    node: row.source,
    subject: row.target,
    lastSuccessAt: lastSync > 0 ? lastSync + skewOfReplicationSource(row.source, world) : undefined,
    alertKey: replicationIncident(row.id),
    alsoCoveredBy: isReplicationNodeAway(row.target, world) ? [ALERT_KEYS.node.of({ node: row.target })] : [],
  };
}
