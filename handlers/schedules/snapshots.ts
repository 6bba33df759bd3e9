import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { Guest } from '../../src/core/cluster.ts';
import type { SnapshotClass } from '../../src/core/defaults.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import type { RequestState } from '../../src/core/request.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/schedule.ts';
import { count, date } from '../../src/core/text/format.ts';
import { toMs } from '../../src/core/time-units.ts';
import { CLASSES } from '../parts/snapshot-retention.ts';
import { type LeftAlone, MOST_PLANS, type SnapshotWork, snapshotWork } from '../snapshot/parts/scheduled.ts';
import { promisedNow, promisedSchema, type Shortened, shortenedBy } from '../snapshot/parts/shorter-retention.ts';

export const snapshots = defineSchedule({
  name: 'snapshots',
  summary: 'Creates the scheduled snapshots that are due, and deletes expired ones',
  schedule: '7 * * * *',
  budget: 24 * 12,
  run: (context) => run(context),
});

const OPEN_STATES: readonly RequestState[] = ['waiting', 'approved', 'running', 'undoing', 'in-doubt'];

/** A request in these states holds the locks of its guests. One whose result is unknown does until somebody closes it. */
const LOCKING_STATES: readonly RequestState[] = ['running', 'undoing', 'in-doubt'];

const MAX_LINES = 15;

async function run(context: ScheduleContext): Promise<void> {
  const { defaults, reader, ask } = context;
  if (defaults.snapshots.length === 0) return;
  const open = await context.requests(OPEN_STATES);
  const held = open.filter(({ state }) => LOCKING_STATES.includes(state)).flatMap(({ plan }) => plan.locks);
  const reserved = new Set([...open.flatMap(({ plan }) => plan.reserves), ...held.map((lock) => `lock:${lock}`)]);
  const skipped: LeftAlone[] = [];
  const guests = await reader.guests();
  const spared = await askAboutShorter(guests, context);
  for (let plans = 0; plans < MOST_PLANS; plans += 1) {
    const work: SnapshotWork = await snapshotWork(guests, {
      ...context,
      everything: reader,
      reserved,
      spared,
      whole: plans === 0,
    });
    if (plans === 0) skipped.push(...work.left);
    if (work.guests.length === 0) break;
    // The reader remembers what it saw first, so what was asked for just now is known by its reserves alone.
    const { request } = await ask('snapshot keep', spared.length > 0 ? { keep: spared.join(',') } : {});
    if (!request) break;
    for (const name of request.plan.reserves) reserved.add(name);
  }
  await postLastingProblems(skipped, context);
}

const memorySchema = z.strictObject({
  /** The retention so far, by guest and class. */
  promised: promisedSchema,
  /** The key of the notice that asks about a shorter retention, while nobody has decided. */
  asked: z.string().optional(),
});

/** Asks before a shorter time in the config deletes what was kept so far. It returns the classes of which nothing is deleted yet. */
async function askAboutShorter(guests: readonly Guest[], context: ScheduleContext): Promise<readonly SnapshotClass[]> {
  const { promised, asked } = memorySchema.safeParse(await context.recall()).data ?? { promised: {} };
  const shortened = await shortenedBy(guests, promised, context);
  const lost = shortened.flatMap((entry) => entry.lost ?? []).length;
  const key = asked ?? `snapshots/shorter/${context.clock.now()}`;
  if (lost > 0) await context.tell({ key, ...shorterNotice(shortened, lost, context) });
  else if (asked && shortened.length === 0) {
    const title = `Decided: scheduled snapshots are kept as the config says, cluster ${context.cluster}`;
    await context.tell({ key, card: { title, tone: 'good' } });
  }
  const isUndecided = shortened.length > 0 && (asked || lost > 0);
  const updated: z.infer<typeof memorySchema> = { promised: promisedNow(guests, promised, shortened, context) };
  if (isUndecided) updated.asked = key;
  await context.remember(updated);
  return CLASSES.filter((kind) => shortened.some((entry) => entry.kind === kind));
}

function shorterNotice(shortened: readonly Shortened[], lost: number, { cluster, zone }: ScheduleContext) {
  const rows: string[] = [];
  for (const { guest, kind, lost: ofGuest = [] } of shortened) {
    const [oldest] = ofGuest;
    if (oldest)
      rows.push(`${guestLabel(guest)}: ${ofGuest.length} ${kind}, the oldest of ${date(toMs(oldest.at), zone)}`);
  }
  return {
    card: {
      title: `Delete ${count(lost, 'snapshot')}? The config keeps them for less time now: cluster ${cluster}`,
      tone: 'warning' as const,
      lines: [
        'Nothing was deleted yet. If the shorter time is a mistake, correct house.snapshots in the config.',
        ...rows.slice(0, MAX_LINES),
      ],
      footer: rows.length > MAX_LINES ? `and ${rows.length - MAX_LINES} more` : undefined,
    },
    offers: [{ label: `Delete ${lost}`, style: 'danger' as const, command: 'snapshot keep', options: {} }],
  };
}

/** A rule that cannot be kept must not stay unknown until a snapshot is missed. The same guests and reasons are posted once. */
async function postLastingProblems(
  skipped: readonly LeftAlone[],
  { cluster, root, tell }: ScheduleContext,
): Promise<void> {
  const lines = skipped.filter(({ lasting }) => lasting).map(({ says }) => says);
  if (lines.length === 0) return;
  const digest = createHash('sha256').update(lines.join('\n')).digest('hex').slice(0, 12);
  let footer = `${root}snapshot list shows what a guest has`;
  if (lines.length > MAX_LINES) footer = `and ${lines.length - MAX_LINES} more; ${footer}`;
  await tell({
    key: `snapshots/left/${digest}`,
    card: {
      title: `Scheduled snapshots NOT possible for ${count(lines.length, 'guest')}: cluster ${cluster}`,
      tone: 'warning',
      lines: lines.slice(0, MAX_LINES),
      footer,
    },
  });
}
