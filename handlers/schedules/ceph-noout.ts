import { z } from 'zod';
import { stampTime } from '../../src/core/plan.ts';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/schedule.ts';
import { cephLock, dangerOf, NOOUT, type Noout, nooutOf } from '../ceph/parts/flag.ts';
import { stampText } from '../parts/time-limits.ts';

export const cephNooutEnd = defineSchedule({
  name: NOOUT,
  summary: 'Unsets Ceph noout at its end, or asks if disks are still down',
  schedule: '*/2 * * * *',
  budget: 50,
  after: ['ceph noout', 'ceph unset'],
  run: (context) => run(context),
});

/** The end that has passed, and when the bot last tried to unset it. */
const overdue = z.strictObject({ until: z.string(), triedAt: z.number() });

/** After a refusal or a failed run. */
const AGAIN = 30 * 60_000;

async function run(context: ScheduleContext): Promise<void> {
  const { clock, cluster, kept, reader } = context;
  const noout = await nooutOf(kept, cluster);
  const known = overdue.safeParse(await context.recall()).data;
  if (known && known.until !== noout?.until) {
    await context.tell(settled(known.until, noout, context));
    await context.remember(null);
  }
  if (!noout || stampTime(noout.until) > clock.now()) return;
  const busy = await context.requests(['waiting', 'approved', 'running', 'undoing', 'in-doubt']);
  if (busy.some(({ plan }) => plan.locks.includes(cephLock(cluster)))) return;
  const { until } = noout;
  const triedAt = known?.until === until ? known.triedAt : 0;
  const danger = dangerOf(await reader.ceph());
  if (danger) {
    await context.remember({ until, triedAt });
    return context.tell(
      question(noout, [danger.says, 'Next: bring the disks back, and Bascule unsets it. Or decide here.'], context),
    );
  }
  if (clock.now() - triedAt < AGAIN) return;
  await context.remember({ until, triedAt: clock.now() });
  const { request, refused } = await context.ask('ceph unset', {});
  if (!request)
    await context.tell(
      question(
        noout,
        [`Bascule could not unset it: ${refused ?? 'no reason given'}`, 'It tries again in 30 min.'],
        context,
      ),
    );
}

const question = (
  { until, by, reason }: Noout,
  lines: readonly string[],
  { cluster, zone }: ScheduleContext,
): Notice => ({
  key: `${NOOUT}/${until}`,
  card: {
    title: `Ceph noout NOT unset at its end on cluster ${cluster}`,
    tone: 'warning',
    lines,
    details: [`Set by ${by} until ${stampText(until, zone)}${reason && `: ${reason}`}`],
  },
  offers: [
    { label: 'Keep for 2 h', style: 'primary', command: 'ceph noout', options: { for: '2h' } },
    { label: 'Unset now', style: 'danger', command: 'ceph unset', options: {} },
  ],
});

const settled = (until: string, now: Noout | undefined, { cluster, zone }: ScheduleContext): Notice => ({
  key: `${NOOUT}/${until}`,
  card: {
    title: `Ceph noout ${now ? 'extended' : 'has ended'} on cluster ${cluster}`,
    tone: 'good',
    lines: [`It ${now ? 'is' : 'was'} set until ${stampText(now?.until ?? until, zone)}.`],
  },
});
