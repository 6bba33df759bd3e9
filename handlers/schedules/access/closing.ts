import { DAY, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { hasElapsed } from '../../../src/core/clock.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { Pause } from '../../ssh/grants/memories.ts';

/** What the schedules share that end access. Times are epoch milliseconds. */

/** The plan locks the account only with `account:keep`. With `nowOrNever`, needing an approval counts as a refusal. */
export function requestClosing(
  { person, vmid }: { readonly person: string; readonly vmid: number },
  { locks, nowOrNever = true }: { readonly locks: boolean; readonly nowOrNever?: boolean },
  context: ScheduleContext,
): ReturnType<ScheduleContext['requestCommand']> {
  const options = { person, vmid: String(vmid), ...(locks && { account: 'keep' }) };
  return context.requestCommand('ssh revoke', options, { nowOrNever });
}

/** Resolves why one of these requests has ended without doing all its work, or undefined if none has. */
export async function whyClosingFailed(ids: readonly string[], since: number, context: ScheduleContext) {
  const ended = await context.endedRequests(['ssh revoke'], since);
  return ended.find(({ id, state }) => ids.includes(id) && (state === 'failed' || state === 'expired'))?.note;
}

/** The pauses between tries double, from a round of the schedule up to a day. */
export const isPauseOver = ({ first, last }: Pause, now: number): boolean =>
  hasElapsed(Math.min(Math.max(last - first, toMs(MINUTE / 2)), toMs(DAY)), last, now);

export const nextPause = (before: Pause | undefined, now: number): Pause => ({
  first: before?.first ?? now,
  last: now,
});

export async function personNames({ people }: ScheduleContext): Promise<(id: string) => string> {
  const known = await people();
  return (id) => known.find((person) => person.id === id)?.name ?? id;
}
