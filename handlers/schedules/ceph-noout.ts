import { z } from 'zod';
import { nextStep } from '../../src/core/alerts/advice.ts';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import type { CardText } from '../../src/core/chat/card.ts';
import { hasElapsed } from '../../src/core/clock.ts';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { cephLock } from '../../src/core/plans/lock-names.ts';
import { parseStamp } from '../../src/core/plans/plan.ts';
import { OPEN_REQUEST_STATES } from '../../src/core/plans/request.ts';
import { inQuotes } from '../../src/core/text/parts.ts';
import { fullDateOfStamp } from '../cards/full-date.ts';
import { dangerOfUnsettingNoout, NOOUT, type NooutRecord, readNooutRecord } from '../ceph/flags/noout.ts';

export const cephNooutEnd = defineSchedule({
  name: NOOUT,
  summary: 'Unsets Ceph noout at its end, or asks if disks are still down',
  schedule: '*/2 * * * *',
  budget: 50,
  after: ['ceph noout', 'ceph unset'],
  run: (context) => run(context),
});

/** This stores the end that has passed, and when the bot last tried to unset the flag. */
const memorySchema = z.strictObject({ until: z.string(), triedAt: z.number() });

/** The bot waits this long after a refusal or a failed run. */
const RETRY_AFTER_MS = toMs(30 * MINUTE);

async function run(context: ScheduleContext): Promise<void> {
  const { clock, cluster, kept, reader } = context;
  const noout = await readNooutRecord(kept, cluster);
  const memory = await context.recall(memorySchema);
  if (memory && memory.until !== noout?.until) {
    await context.postNotice(resolvedNotice(memory.until, noout, context));
    await context.remember(null);
  }
  if (!noout || parseStamp(noout.until) > clock.now() || clock.check?.isInDoubt()) return;
  const openRequests = await context.requests(OPEN_REQUEST_STATES);
  if (openRequests.some(({ plan }) => plan.locks.includes(cephLock(cluster)))) return;
  const { until } = noout;
  const triedAt = memory?.until === until ? memory.triedAt : 0;
  const danger = dangerOfUnsettingNoout(await reader.ceph());
  if (danger) {
    await context.remember({ until, triedAt });
    const says = 'bring the disks back, and Bascule unsets it. Or decide here.';
    return context.postNotice(
      decisionNotice(noout, [danger.says, nextStep({ id: 'bring-disks-back', says, needs: 'any' })], context),
    );
  }
  if (!hasElapsed(RETRY_AFTER_MS, triedAt, clock.now())) return;
  await context.remember({ until, triedAt: clock.now() });
  const { request, refused } = await context.requestCommand('ceph unset', {});
  if (request) return;
  const lines = [`Bascule could not unset it: ${refused ?? 'no reason given'}`, 'Bascule tries again in 30 min.'];
  await context.postNotice(decisionNotice(noout, lines, context));
}

const decisionNotice = (
  { until, by, reason }: NooutRecord,
  lines: readonly CardText[],
  { cluster, zone }: ScheduleContext,
): Notice => ({
  key: `${NOOUT}/${until}`,
  card: {
    title: `Ceph noout NOT unset at its end on cluster ${cluster}`,
    tone: 'warning',
    lines,
    details: [`Set by ${by} until ${fullDateOfStamp(until, zone)}${reason && `: ${inQuotes(reason)}`}`],
  },
  offers: [
    { label: 'Keep for 2 h', style: 'primary', command: 'ceph noout', options: { for: '2h' } },
    { label: 'Unset now', style: 'danger', command: 'ceph unset', options: {} },
  ],
});

/** `extended` is the record that took the place of the overdue one, if there is one. */
function resolvedNotice(until: string, extended: NooutRecord | undefined, { cluster, zone }: ScheduleContext): Notice {
  const key = `${NOOUT}/${until}`;
  if (extended) {
    const lines = [`The flag is set until ${fullDateOfStamp(extended.until, zone)}.`];
    return { key, card: { title: `Ceph noout extended on cluster ${cluster}`, tone: 'good', lines } };
  }
  const lines = [`The flag was set until ${fullDateOfStamp(until, zone)}.`];
  return { key, card: { title: `Ceph noout has ended on cluster ${cluster}`, tone: 'good', lines } };
}
