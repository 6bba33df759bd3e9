import type { CardEvidence } from './shown-cards.ts';

export interface RequestEvidence {
  readonly isProvenOlder: boolean;
  readonly isGapLong: boolean;
  /** It was approved, so it would change the cluster without another click. */
  readonly wouldRun: boolean;
  /** The store may have missed something of it that leaves no task, like a denial or a script. */
  readonly needsCard: boolean;
  readonly card: CardEvidence;
  readonly tasks: 'read' | 'awaited' | 'given-up';
}

export type RequestVerdict = 'goes-on' | 'waits' | { readonly closedBecause: string };

const OLDER_COPY = 'Bascule started from an older copy of its store';
const TASKS_UNREADABLE = 'Bascule was restarted and cannot read the tasks of the cluster';
const CARD_UNREADABLE = 'Bascule was away and cannot read its earlier card';

/**
 * A request that is approved for a set time can be cancelled for days, and then begins unwatched. So it goes on only if the
 * chat was read and shows no cancellation, however short the gap was.
 */
export function judgeRequestWithSetTime(
  { isProvenOlder, isGapLong, card, tasks }: RequestEvidence,
  { hasCrashed, isOutOfTime }: { readonly hasCrashed: boolean; readonly isOutOfTime: boolean },
): RequestVerdict {
  if (card === 'no-answer' && !isOutOfTime) return 'waits';
  if (isProvenOlder) return { closedBecause: OLDER_COPY };
  if (card !== 'agrees') return { closedBecause: CARD_UNREADABLE };
  // This is how a restored backup looks.
  if (hasCrashed && isGapLong)
    return { closedBecause: 'Bascule was away without a clean stop, and its store may be an older copy' };
  if (tasks === 'read') return 'goes-on';
  return isOutOfTime ? { closedBecause: TASKS_UNREADABLE } : 'waits';
}

export function judgeOpenRequest({
  isProvenOlder,
  isGapLong,
  wouldRun,
  needsCard,
  card,
  tasks,
}: RequestEvidence): RequestVerdict {
  // Even a request that will be closed waits for its card, which may show a result that must stay. A mere restart during
  // an outage of the chat does not hold up a run.
  if (card === 'no-answer' && (isProvenOlder || isGapLong || !wouldRun)) return 'waits';
  if (isProvenOlder) return { closedBecause: OLDER_COPY };
  if (card === 'unreadable' && needsCard) return { closedBecause: CARD_UNREADABLE };
  if (!wouldRun) return 'goes-on';
  if (tasks === 'given-up') return { closedBecause: TASKS_UNREADABLE };
  return tasks === 'read' ? 'goes-on' : 'waits';
}
