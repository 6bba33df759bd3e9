import { MINUTE, toMs } from '../basics/time-units.ts';
import { onlyEndsAccess } from '../changes/checked-plan.ts';
import { expectedSecondsOf } from '../changes/duration.ts';
import { changesOfPlan } from '../changes/step-changes.ts';
import type { Plan, SetTime } from './plan.ts';
import type { RequestRecord } from './request.ts';

/** An approved run starts within five minutes of the last vote or asks again: what people saw must still hold. */
export const APPROVAL_LASTS_MS = toMs(5 * MINUTE);

/** A run begins at most so long after its set time. Later, nobody expects it any more. */
export const MAX_DELAY_MS = toMs(15 * MINUTE);

export const isBeforeSetTime = ({ at }: Plan, now: number): boolean => at !== undefined && now < at.epochMs;

export const hasMissedSetTime = ({ at }: Plan, now: number): boolean =>
  at !== undefined && now - at.epochMs > MAX_DELAY_MS;

/** After this, a run begins on no further guest or node. A guest that hangs must not keep access to the others from ending. */
export function lastTurnOf(plan: Plan): SetTime | undefined {
  if (!plan.at || onlyEndsAccess(changesOfPlan(plan))) return undefined;
  const minutes = 30 + Math.ceil((2 * expectedSecondsOf(plan)) / MINUTE);
  return { ...plan.at, epochMs: plan.at.epochMs + toMs(minutes * MINUTE) };
}

/** Such a request begins by itself, when nobody may be looking. */
export const isApprovedForSetTime = ({ plan, state }: RequestRecord): boolean =>
  state === 'approved' && plan.at !== undefined;
