import { MINUTE, toMs, WEEK } from '../../core/basics/time-units.ts';
import { expectedSecondsOf } from '../../core/changes/duration.ts';
import { partsOfPlan } from '../../core/changes/parts.ts';
import type { Fact } from '../../core/chat/card.ts';
import type { PolicyNeed, PolicyVerdict } from '../../core/people/policy.ts';
import { endsTemporaryStep, type Plan } from '../../core/plans/plan.ts';
import { formatTimeWithZone } from '../../core/text/format.ts';

/** A question about hundreds of guests is slow, so a closed time that is shorter than this may be missed. */
const MINUTES_BETWEEN_QUESTIONS = 15;
/** Policies know only the weekday and the time of day. */
const MINUTES_PER_WEEK = WEEK / MINUTE;

/** A maintenance window is whatever the policies make of the time. So they are asked about the times that a run would last. */
export function windowEndFacts(
  plan: Plan,
  { now, zone }: { readonly now: number; readonly zone: string },
  judgeAt: (time: number) => PolicyVerdict,
): readonly Fact[] {
  const minutes = Math.round(expectedSecondsOf(plan) / MINUTE);
  if (minutes === 0) return [];
  const atStart = judgeAt(now);
  if (atStart.answer === 'denied') return [];
  const timeAfter = (minute: number) => now + toMs(minute * MINUTE);
  const isClosed = (minute: number) => isStricter(judgeAt(timeAfter(minute)), atStart);
  const closesAfter = findFirstMinute(Math.min(minutes, MINUTES_PER_WEEK), isClosed);
  if (closesAfter === undefined) return [];

  const { answer, policies } = judgeAt(timeAfter(closesAfter));
  const added = policies.filter((id) => !atStart.policies.includes(id));
  const who = added.length > 0 ? `policy ${added.join(', ')}` : 'a policy';
  const rule = `from ${formatTimeWithZone(timeAfter(closesAfter), zone)}, ${who} ${answer === 'denied' ? 'forbids this' : 'asks for more'}`;
  const stops = plan.target.vmid === undefined && isJudgedAgain(plan);
  const outcome = stops ? 'and would stop then, partly done' : 'and is not stopped once it has begun';
  const value = `${rule}. The run is likely to last longer, ${outcome}`;
  return [{ label: 'Maintenance window ends', value, stands: 'among-dangers' }];
}

/** Guests that went down with their node are started again at any hour. */
function isJudgedAgain(plan: Plan): boolean {
  const judged = partsOfPlan(plan).filter(({ kind }) => kind !== 'wait' && kind !== 'restart');
  return (
    judged.flatMap(({ steps }) => steps).filter((step) => !step.temporary && !endsTemporaryStep(plan, step)).length > 1
  );
}

function findFirstMinute(last: number, holds: (minute: number) => boolean): number | undefined {
  for (let before = 0; before < last; before += MINUTES_BETWEEN_QUESTIONS) {
    const end = Math.min(before + MINUTES_BETWEEN_QUESTIONS, last);
    if (!holds(end)) continue;
    for (let minute = before + 1; minute < end; minute += 1) if (holds(minute)) return minute;
    return end;
  }
  return undefined;
}

const isStricter = (later: PolicyVerdict, { needs }: PolicyVerdict): boolean =>
  later.answer === 'denied' || later.needs.some((need) => !needs.some((given) => covers(given, need)));

function covers(given: PolicyNeed, need: PolicyNeed): boolean {
  if (given.kind !== 'approvals') return given.kind === need.kind;
  if (need.kind === 'approvals') return given.role === need.role && given.need >= need.need;
  return false;
}
