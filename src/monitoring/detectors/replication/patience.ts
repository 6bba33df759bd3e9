import type { DetectorWorld, MonitoringLimits } from '../../../core/alerts/news.ts';
import { MINUTE } from '../../../core/basics/time-units.ts';
import { outlookOf, type ReplicationCause } from '../../../core/pve/replication-cause.ts';
import type { ReplicationJobMemory } from './job.ts';

/** Decides by its cause how long a failing replication may go unreported, for polls and mails alike. */

export const DEFAULT_REPLICATION_SECONDS = 15 * MINUTE;
/** A job may need this long to find its target again after that was away. */
export const GRACE_AFTER_TARGET_RETURNS = 10 * MINUTE;

/** `usual` lasts until the limits of failures or of the copy's age. `first-retry` adds Proxmox's first retry to that. */
type Patience = 'none' | 'usual' | 'first-retry';

interface Failure {
  readonly cause: ReplicationCause | undefined;
  readonly failCount: number;
  /** The log of the failed run is about to be read, and may name a cause that its error does not. */
  readonly isLogDue?: boolean;
  /** A node that still boots can refuse a login or lack its pool, which otherwise lasts. */
  readonly isJustBack?: boolean;
}

export const isNodeJustBack = (job: ReplicationJobMemory | undefined, at: number, world: DetectorWorld): boolean =>
  at < Math.max(job?.heldUntil ?? 0, (world.lackedQuorumAt ?? 0) + GRACE_AFTER_TARGET_RETURNS);

export function patienceWith({ cause, failCount, isLogDue, isJustBack }: Failure, limits: MonitoringLimits): Patience {
  // A site that has chosen its own wait gets it for every cause.
  if (limits.replicationSeconds !== DEFAULT_REPLICATION_SECONDS) return 'usual';
  const outlook = cause && outlookOf(cause);
  const least = isJustBack ? 'usual' : 'none';
  if (outlook === 'lasts') return least;
  // The bare exit code of ssh is all that a mail says of a cut connection, but any error on the target gives it too.
  const mayPass = outlook === 'passes' || cause?.code === 'ssh-failed' || isLogDue;
  if (failCount === 1) return mayPass ? 'first-retry' : 'usual';
  return outlook === 'passes' ? least : 'usual';
}
