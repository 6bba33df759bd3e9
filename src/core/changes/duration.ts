import { MINUTE } from '../basics/time-units.ts';
import type { Plan } from '../plans/plan.ts';
import type { ChangeKind } from './change.ts';
import { changesOfPlan } from './step-changes.ts';

/** Guesses on the slow side, not measured. */
const USUAL_SECONDS = 10;
const SECONDS_BY_KIND: Partial<Record<ChangeKind, number>> = {
  record: 0,
  stop: 30,
  move: MINUTE,
  'back-up': 5 * MINUTE,
  'node-off': 5 * MINUTE,
  'node-update': 5 * MINUTE,
};

/** Guesses how long a run takes. A command that knows the sizes says so itself; any other plan is judged by its steps. */
export function expectedSecondsOf(plan: Pick<Plan, 'steps' | 'expectedSeconds'>): number {
  if (plan.expectedSeconds !== undefined) return plan.expectedSeconds;
  return changesOfPlan(plan).reduce((total, { kind }) => total + (SECONDS_BY_KIND[kind] ?? USUAL_SECONDS), 0);
}
