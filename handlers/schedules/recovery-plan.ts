import { createHash } from 'node:crypto';
import { z } from 'zod';
import { canonical, stamp } from '../../src/core/plan.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/schedule.ts';
import { inSlices } from '../../src/core/slices.ts';
import { date } from '../../src/core/text/format.ts';
import { DAY, toMs, WEEK } from '../../src/core/time-units.ts';
import { takesGuests } from '../parts/failover.ts';
import { cardOf } from '../recovery/parts/card.ts';
import { changesBetween, entriesOf } from '../recovery/parts/changes.ts';
import { planFrom } from '../recovery/parts/page.ts';
import { readState } from '../recovery/parts/state.ts';
import { builtOf } from '../recovery/parts/systems-part.ts';

export const recoveryPlans = defineSchedule({
  name: 'recovery-plan',
  summary: 'Posts the recovery plan each week, and keeps it up to date when something in it changed',
  schedule: '50 * * * *',
  budget: 0,
  run: (context) => run(context),
});

/** A plan of a cluster that lacks a node is better than one that is older than this. */
const TOO_OLD_MS = toMs(2 * WEEK);

const entriesSchema = z.record(z.string(), z.strictObject({ says: z.string(), mark: z.string() }));
const memorySchema = z.strictObject({
  /** The message of this week, and when it was posted. */
  key: z.string(),
  at: z.number(),
  /** What the plan said then: people may have printed it. */
  posted: entriesSchema,
  /** A hash of what the message says now. */
  shown: z.string(),
  /** A hash of what a few requests show of the cluster. */
  brief: z.string(),
  /** When the configurations of all guests were last read. */
  readAt: z.number(),
});

async function run(context: ScheduleContext): Promise<void> {
  const { clock, cluster, recall, reader, remember, tell, zone } = context;
  const memory = memorySchema.safeParse(await recall()).data;
  const now = clock.now();
  const ageMs = now - (memory?.at ?? 0);
  // While a node is away, people follow the plan from before, so it must stay.
  if (memory && ageMs < TOO_OLD_MS && (await reader.nodes()).some((node) => !takesGuests(node))) return;
  const brief = await hashOverview(context);
  const isDue = ageMs >= toMs(WEEK);
  if (memory && !isDue && memory.brief === brief && now - memory.readAt < toMs(DAY)) return;
  const state = await readState(context, context.systems);
  // A guest that cannot be read just now has not changed.
  if (memory && ageMs < TOO_OLD_MS && state.members.some(({ unread }) => unread)) return;
  const plan = await planFrom(state);
  const entries = await entriesOf(plan);
  const names = Object.keys(entries).sort();
  const shown = await hash(names.map((name) => [name, entries[name]]));
  const changes = memory ? changesBetween(memory.posted, entries) : [];
  const since = memory && date(memory.at, zone);
  if (!memory || isDue) {
    const key = `recovery-plan/${stamp(now)}`;
    await tell({ whole: true, key, card: await cardOf(plan, changes, since) });
    await remember({ key, at: now, posted: entries, shown, brief, readAt: now });
    if (memory) await tell({ whole: true, key: memory.key, card: outdatedCard(cluster, date(now, zone)) });
    return;
  }
  if (memory.shown !== shown) await tell({ whole: true, key: memory.key, card: await cardOf(plan, changes, since) });
  await remember({ ...memory, shown, brief, readAt: now });
}

const outdatedCard = (cluster: string, day: string) => ({
  title: `Recovery plan OUTDATED: cluster ${cluster}`,
  tone: 'plain' as const,
  lines: [`Use the newer one of ${day}, further down in this channel.`],
  files: [],
});

async function hash(rows: readonly unknown[]): Promise<string> {
  const texts = await inSlices(rows, (slice) => [canonical(slice)]);
  return createHash('sha256').update(texts.join('')).digest('base64url');
}

/** It takes a few requests, however many guests there are. What only a guest's configuration shows is read once a day. */
async function hashOverview({ reader, systems }: ScheduleContext): Promise<string> {
  const [guests, jobs, homes, services] = await Promise.all([
    reader.guests(),
    reader.replicationJobs(),
    reader.haHomes(),
    reader.haServices(),
  ]);
  return hash([
    ...guests.map(({ vmid, name, node, status }) => [vmid, name, node, status === 'stopped']),
    ...jobs.map(({ id, target, disabled, removing, schedule }) => [id, target, disabled, removing, schedule]),
    ...homes.map(({ sid, nodes, strict }) => [sid, nodes.map(({ name, priority }) => `${name}:${priority}`), strict]),
    ...services.map(({ sid, requested = '' }) => [sid, requested]),
    ...builtOf(systems),
  ]);
}
