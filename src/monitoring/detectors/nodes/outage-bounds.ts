import type { HaContext, NodeMemory, NodeOutageMemory } from '../ha/memory.ts';

/** Proxmox does not record when a node failed or returned. This works out the bounds that its stamps and tasks prove. */

/** The seconds of one round of HA. A node fails within one round after its last timestamp. */
export const HA_ROUND = 10;
/**
 * The watchdog resets a node that is cut off between these seconds after its last timestamp. It waits 60 s and then up to
 * 10 s more, and may last have been fed in a round that wrote no timestamp.
 */
const WATCHDOG = { earliest: 55, latest: 80 };

export interface StopOfGuests {
  /** The guests are known to have run until then. */
  readonly ranUntil: number;
  /** They wrote nothing after this. */
  readonly stoppedBy: number;
  /** This takes the place of `stoppedBy` if the node ran on where the bot could not reach it. */
  readonly stoppedByIfCutOff?: number;
}

/** A node without quorum may also be one that has just booted. Only an answer before any reset shows that it ran on. */
export function wasSeenRunningCutOff({ cutSince, cutUntil }: NodeMemory, aliveAt: number): boolean {
  return cutSince !== undefined && (cutUntil ?? 0) > aliveAt && cutSince <= aliveAt + WATCHDOG.earliest;
}

/**
 * Says by when a node had failed. Its last timestamp proves that only if HA wrote them to the end, and it was read after the
 * failure. Otherwise the node may have run until it was first missed, however long the bot had been away by then.
 */
export function failedBy(node: NodeMemory, aliveAt: number): number {
  const { open, online, alive = 0, lastOnline = 0, lookedAt = 0, gapEndedAt = 0 } = node;
  const missedAt = open?.missedAt ?? open?.noticedAt ?? aliveAt;
  const isStamped = alive >= lastOnline - WATCHDOG.earliest && lookedAt >= missedAt;
  // It may have returned and failed again while nobody looked.
  if (gapEndedAt > missedAt && !online) return isStamped ? alive + HA_ROUND : Math.max(aliveAt + HA_ROUND, gapEndedAt);
  if (isStamped || open?.fencedAt !== undefined || open?.kind === 'node-shutdown') return aliveAt + HA_ROUND;
  return Math.max(aliveAt + HA_ROUND, missedAt);
}

/** Says when the guests of a node stopped. Only a node that HA has fenced is known to have had a watchdog. */
export function findStopOfGuests(node: NodeMemory, aliveAt: number, now: number): StopOfGuests {
  const { open, cutSince, cutUntil = 0, refusedAt } = node;
  const atOnce = { ranUntil: aliveAt, stoppedBy: failedBy(node, aliveAt) };
  if (open?.kind === 'node-shutdown') return atOnce;
  const isFenced = open?.fencedAt !== undefined;
  const latest = isFenced ? atOnce.stoppedBy - HA_ROUND + WATCHDOG.latest : Math.max(now, atOnce.stoppedBy);
  if (cutSince === undefined) return { ...atOnce, stoppedByIfCutOff: latest };

  const ranUntil = wasSeenRunningCutOff(node, aliveAt) ? Math.min(cutUntil, aliveAt + WATCHDOG.earliest) : aliveAt;
  if (refusedAt === undefined || refusedAt >= latest) return { ranUntil, stoppedBy: latest };
  const wasReset = isFenced && refusedAt >= aliveAt + WATCHDOG.earliest;
  const stoppedBy = Math.max(refusedAt, atOnce.stoppedBy);
  return { ranUntil, stoppedBy, stoppedByIfCutOff: wasReset ? undefined : latest };
}

/** What is noticed within these seconds after a pause may have happened during it. */
const NOTICED_WITHIN = 30;

/** Says by when a node was back that was seen at `seenAt`. With `isBound`, its outage may have been much shorter. */
export function findReturnOfNode(
  { memory }: HaContext,
  { startedAll = 0 }: NodeMemory,
  { startedAt, up, isFoundLate, noticedAt: missedAt = 0 }: NodeOutageMemory,
  seenAt: number,
): { readonly backBy: number; readonly isBound: boolean } {
  const noticedAt = Math.min(up ?? seenAt, seenAt);
  const { pausedAt, resumedAt = 0 } = memory;
  const wasUnseen = (at: number) => pausedAt !== undefined && at >= resumedAt && at - resumedAt <= NOTICED_WITHIN;
  const isReturnUnseen = wasUnseen(noticedAt) || isFoundLate === true;
  const hasBootedSince = startedAll > Math.max(startedAt, pausedAt ?? 0);
  // A node writes no timestamp without quorum, so one that was missed only after a pause may have failed later.
  const isBound = isReturnUnseen || wasUnseen(missedAt);
  return { backBy: isReturnUnseen && hasBootedSince ? Math.min(startedAll, noticedAt) : noticedAt, isBound };
}
