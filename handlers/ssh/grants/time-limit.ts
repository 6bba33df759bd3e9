import { DAY, HOUR, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { CardTime } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { type PlanDanger, type PlannedStep, parseStamp } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { formatWholeDuration } from '../../../src/core/text/format.ts';
import { fullDateMoment, fullDateOfStamp } from '../../cards/full-date.ts';
import { type Period, type PeriodOptions, readPeriod } from '../../options/period.ts';

/** This file says how long access lasts, and how its end is shown. */

/** Without `for:` or `until:`, access ends after `house.ssh.lease`. More than `house.ssh.longest` is refused. */
export function requireTimeLimit(wanted: PeriodOptions, context: PlanContext, what: string): Period {
  const { ssh } = context.defaults;
  const approvedEnd = context.previous?.steps.find(({ fixedAccess }) => fixedAccess)?.fixedAccess?.until;
  const period = readPeriod(wanted, { ...context, approvedEnd }, what) ?? { seconds: ssh.lease };
  const { seconds, until } = period;
  if (seconds <= ssh.longest) return period;
  const length = until ? `Until ${fullDateOfStamp(until, context.zone)}` : undefined;
  if (!Number.isFinite(seconds)) {
    fail('bad-input', {
      what,
      why: `The config allows no access without an end, but at most ${formatWholeDuration(ssh.longest)} (house.ssh.longest)`,
      next: cardText`ask for at most for:${durationAsTyped(ssh.longest)}, or an admin runs ${asCode('bascule init --ssh-longest never')}`,
    });
  }
  return fail('bad-input', {
    what,
    why: `${length ?? formatWholeDuration(seconds)} is longer than the config allows: ${formatWholeDuration(ssh.longest)} (house.ssh.longest)`,
    next: `ask for at most for:${durationAsTyped(ssh.longest)}`,
  });
}

/** The calls of these steps hold only a stamp if the end is fixed, but policies ask how long the access lasts. */
export const withFixedAccess = (steps: readonly PlannedStep[], { seconds, until }: Period): readonly PlannedStep[] =>
  until ? steps.map((step) => ({ ...step, fixedAccess: { seconds, until } })) : steps;

export function noExpiryDangers({ seconds }: Period): readonly PlanDanger[] {
  if (Number.isFinite(seconds)) return [];
  return [{ code: 'no-expiry', says: 'This access has no end: it lasts until somebody removes it.' }];
}

/** Writes seconds as an option takes them: `30d`, `90m`. */
export function durationAsTyped(seconds: number): string {
  if (seconds % DAY === 0) return `${seconds / DAY}d`;
  if (seconds % HOUR === 0) return `${seconds / HOUR}h`;
  if (seconds % MINUTE === 0) return `${seconds / MINUTE}m`;
  return `${seconds}s`;
}

/** Writes `until Sat …`, `ended Sat …` or `with no end`. */
export function describeTimeLimit({ until }: Pick<Grant, 'until'>, now: number, zone: string): string {
  if (until === undefined) return 'with no end';
  const end = fullDateOfStamp(until, zone);
  return parseStamp(until) > now ? `until ${end}` : `ended ${end}`;
}

/** Says when access ends that lasts so many seconds from the approval of a run. */
export function describeEndOfAccess(seconds: number, { approvedAt }: RunRecord, zone: string): string | CardTime {
  if (approvedAt === undefined) return `${formatWholeDuration(seconds)} after the approval`;
  return fullDateMoment(approvedAt + toMs(seconds), zone);
}
