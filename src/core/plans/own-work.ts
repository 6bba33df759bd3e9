import type { PlannedStep } from './plan.ts';
import type { StepRecord } from './request.ts';

/** These functions read from the journal which guests a run has itself moved or stopped. */

/** The stored result of a step that is left out, since somebody else has moved or stopped its guest. */
export const LEFT_ALONE = { leftAlone: true } as const;

export const wasLeftAlone = ({ result }: Pick<StepRecord, 'result'>): boolean =>
  typeof result === 'object' && result !== null && 'leftAlone' in result;

/** Whether the effect of the step, if it is there, can be the doing of its run. */
export function mayBeOwnWork({ probe }: PlannedStep, row: StepRecord | undefined): boolean {
  if (!row || row.sent === 0) return false;
  if (row.ours || row.state === 'in-doubt') return true;
  // A task that failed may have done its work all the same, and a move then even counts as done.
  return row.upid !== undefined && (row.state === 'failed' || probe.kind === 'guest-moved');
}
