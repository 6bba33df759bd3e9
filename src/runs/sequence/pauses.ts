import { toSeconds } from '../../core/basics/time-units.ts';
import type { StoredStep } from '../../core/store/store.ts';

/** These functions read from the journal how long a run has stood still. */

/** The seconds since a step last began or ended. It is undefined if no step has begun. */
export function secondsSinceLastStep(rows: readonly StoredStep[], now: number): number | undefined {
  if (rows.length === 0) return undefined;
  const times = rows.flatMap(({ startedAt = 0, endedAt = 0 }) => [startedAt, endedAt]);
  return toSeconds(Math.max(0, now - Math.max(...times)));
}

/** A step that is answered at once takes less than this. */
const QUICK_STEP_MS = 20_000;

/** Says whether the latest step had to wait, as for a lost answer. What was checked before that step is then out of date. */
export function lastStepHasWaited(rows: readonly StoredStep[], now: number): boolean {
  if (rows.length === 0) return false;
  const lastStartedAt = Math.max(...rows.map(({ startedAt = 0 }) => startedAt));
  return now - lastStartedAt > QUICK_STEP_MS;
}
