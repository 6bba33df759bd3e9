import { z } from 'zod';
import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { type GrantPeriod, isRecorded } from '../../ssh/grants/history.ts';

/** What the schedules share that close ended access. Times are epoch milliseconds. */

export const endedAccessMemorySchema = z.object({
  /** The schedule's first round. No account whose grant ended earlier is locked unasked while it is listed. */
  since: z.number(),
  /** All grants that ended up to this time have been put into `closing`. */
  seenUntil: z.number(),
  /** The accounts that have not been seen closed since their grant ended, by the key of that grant. */
  closing: z.record(
    z.string(),
    z.object({
      /** The tries since anything changed that could let one work. */
      tries: z.object({ under: z.string(), first: z.number(), last: z.number() }).optional(),
      request: z.string().optional(),
      /** The key of the notice which says that it is not closed. */
      notice: z.string().optional(),
    }),
  ),
  earlier: z.object({
    /** The guests that are still to be searched for accounts of earlier grants. */
    unread: z.array(z.number()),
    /** The open accounts that were found. `id` is that of their last grant. */
    listed: z.array(z.object({ vmid: z.number(), user: z.string(), id: z.string() })),
    checkedAt: z.number(),
    retryAt: z.number(),
  }),
});
export type EndedAccessMemory = z.infer<typeof endedAccessMemorySchema>;

/** The plan locks the account only with `account:keep`. Nobody is asked to approve: a refusal is reported instead. */
export function requestClosing(
  { person, vmid }: Pick<Grant, 'person' | 'vmid'>,
  locks: boolean,
  context: ScheduleContext,
): ReturnType<ScheduleContext['requestCommand']> {
  const options = { person, vmid: String(vmid), ...(locks && { account: 'keep' }) };
  return context.requestCommand('ssh revoke', options, { nowOrNever: true });
}

/** Resolves why the request has ended without doing all its work, or undefined if it has not. */
export async function whyClosingFailed(id: string, since: number, context: ScheduleContext) {
  const request = (await context.endedRequests(['ssh revoke'], since)).find((one) => one.id === id);
  return request?.state === 'failed' || request?.state === 'expired' ? request.note : undefined;
}

export const offerToClose = (name: string, person: string, vmids: readonly number[]): CommandOffer => ({
  label: `Close ${name} in ${vmids.length === 1 ? vmids.join() : `${vmids.length} guests`}`,
  command: 'ssh revoke',
  options: { person, vmid: vmids.join(','), account: 'keep' },
});

/** After a mere downtime nothing shows that records are missing, and people get this long to notice it. */
const UNPROVEN_DOUBT_MS = toMs(DAY);

/** Whether the store may have lost what was decided after its last word about this grant, such as an extension. */
export function mayBeOutdated(period: GrantPeriod, { storeDoubt, clock }: ScheduleContext): boolean {
  if (!storeDoubt) return false;
  const writtenAt = isRecorded(period) ? period.fromMs : period.untilMs;
  if (writtenAt <= (storeDoubt.provenUntil ?? Number.NEGATIVE_INFINITY)) return true;
  return writtenAt <= storeDoubt.until && clock.now() < storeDoubt.until + UNPROVEN_DOUBT_MS;
}

export async function personNames({ people }: ScheduleContext): Promise<(id: string) => string> {
  const known = await people();
  return (id) => known.find((person) => person.id === id)?.name ?? id;
}
