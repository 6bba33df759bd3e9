import type { Moment } from '../../src/core/card.ts';
import type { Defaults } from '../../src/core/defaults.ts';
import { fail } from '../../src/core/failure.ts';
import { stampTime } from '../../src/core/plan.ts';
import type { Grant } from '../../src/core/records-kept.ts';
import { dateTimeWithZone, span, weekday } from '../../src/core/text/format.ts';

/** How long access lasts, and how that is shown. */

/** Seconds; by default what the config says. Throws bad-input when it is more than the config allows. */
export function timeLimitOf(expires: number | undefined, { ssh }: Pick<Defaults, 'ssh'>, what: string): number {
  const seconds = expires ?? ssh.lease;
  if (seconds <= ssh.longest) return seconds;
  return fail('bad-input', {
    what,
    why: `${span(seconds)} is longer than the config allows: ${span(ssh.longest)} (house.ssh.longest)`,
    next: `ask for at most expires:${compact(ssh.longest)}`,
  });
}

/** Seconds as an option takes them: `30d`, `90m`. */
export function compact(seconds: number): string {
  if (seconds % 86_400 === 0) return `${seconds / 86_400}d`;
  if (seconds % 3600 === 0) return `${seconds / 3600}h`;
  return seconds % 60 === 0 ? `${seconds / 60}m` : `${seconds}s`;
}

/** `Sat 2026-11-21 18:30 CET`; with year and zone, since access lasts for days and people are in other zones. */
export const moment = (at: number, zone: string): string => `${weekday(at, zone)} ${dateTimeWithZone(at, zone)}`;

/** The same in a line of a card, where each reader sees it in their own zone. */
export const endsAt = (at: number, zone: string): Moment => ({ at, text: moment(at, zone) });

export const stampText = (stamp: string, zone: string): string => moment(stampTime(stamp), zone);

/** `until Sat …`, `ENDED Sat …` or `with no end`. */
export function untilText({ until }: Pick<Grant, 'until'>, now: number, zone: string): string {
  if (until === undefined) return 'with no end';
  return `${stampTime(until) > now ? 'until' : 'ENDED'} ${stampText(until, zone)}`;
}
