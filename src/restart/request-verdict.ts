import type { CardEvidence } from './shown-cards.ts';

/** What is known about a request that was open at the start. */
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
  if (isProvenOlder) return { closedBecause: 'Bascule started from an older copy of its store' };
  if (card === 'unreadable' && needsCard) return { closedBecause: 'Bascule was away and cannot read its earlier card' };
  if (!wouldRun) return 'goes-on';
  if (tasks === 'given-up') return { closedBecause: 'Bascule was restarted and cannot read the tasks of the cluster' };
  return tasks === 'read' ? 'goes-on' : 'waits';
}
