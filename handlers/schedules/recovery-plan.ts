import { createHash } from 'node:crypto';
import { z } from 'zod';
import { DAY, toMs, WEEK } from '../../src/core/basics/time-units.ts';
import { changesOfPlan } from '../../src/core/changes/step-changes.ts';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { haStartsGuestsOn } from '../../src/core/ha/ha-moves.ts';
import { canonicalJson, formatStamp } from '../../src/core/plans/plan.ts';
import { formatDate } from '../../src/core/text/format.ts';
import { inSlices } from '../../src/core/waiting/slices.ts';
import { readRecoveryState } from '../recovery/forecast/cluster-state.ts';
import { withSpareForecasts } from '../recovery/forecast/on-spares.ts';
import { recoveryPlanCard, recoveryPlanInShort } from '../recovery/page/card.ts';
import { describeRecoveryChanges, recoveryEntries, vmidsOfEntries } from '../recovery/page/changes.ts';
import { buildRecoveryPlan } from '../recovery/page/page.ts';
import { systemRecoveryNotes } from '../recovery/page/systems-section.ts';

export const recoveryPlans = defineSchedule({
  name: 'recovery-plan',
  summary: 'Posts the recovery plan each week, and keeps it up to date when something in it changed',
  schedule: '50 * * * *',
  budget: 0,
  async run(context) {
    if (await areGuestsMoving(context)) return 'postponed';
    await run(context);
    return undefined;
  },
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

/** A plan from the middle of a return or a drain would show guests where they do not stay. */
async function areGuestsMoving({ requests }: ScheduleContext): Promise<boolean> {
  const changes = (await requests(['running'])).flatMap(({ plan }) => changesOfPlan(plan));
  return changes.some(({ kind }) => kind === 'move' || kind === 'recover');
}

async function run(context: ScheduleContext): Promise<void> {
  const { clock, cluster, recall, reader, remember, postNotice, zone } = context;
  const memory = await recall(memorySchema);
  const now = clock.now();
  const ageMs = now - (memory?.at ?? 0);
  if ((await reader.nodes()).length === 1) {
    // A host that was installed anew knows neither its guests nor their backups. People need the plan from before.
    const present = new Set((await reader.guests()).map(({ vmid }) => vmid));
    const planned = memory && ageMs < TOO_OLD_MS ? vmidsOfEntries(memory.posted) : [];
    if (present.size === 0 || planned.filter((vmid) => !present.has(vmid)).length > planned.length / 2) return;
  }
  // While a node is away, people follow the plan from before, so it must stay.
  if (memory && ageMs < TOO_OLD_MS && (await reader.nodes()).some((node) => !haStartsGuestsOn(node))) return;
  const brief = await hashOverview(context);
  const isDue = ageMs >= toMs(WEEK);
  if (memory && !isDue && memory.brief === brief && now - memory.readAt < toMs(DAY)) return;
  const state = await readRecoveryState(context, context.systems, undefined, await context.survivalOutcomes?.());
  // A guest that cannot be read just now has not changed.
  if (memory && ageMs < TOO_OLD_MS && state.members.some(({ unread }) => unread)) return;
  const plan = await buildRecoveryPlan(await withSpareForecasts(state, context.spares));
  const entries = await recoveryEntries(plan);
  const names = Object.keys(entries).sort();
  const shown = await hash(names.map((name) => [name, entries[name]]));
  const changes = memory ? describeRecoveryChanges(memory.posted, entries) : [];
  const since = memory && formatDate(memory.at, zone);
  const post = async (key: string) => {
    const card = await recoveryPlanCard(plan, changes, since);
    await postNotice({ whole: true, key, card, inShort: recoveryPlanInShort(plan, changes) });
  };
  if (!memory || isDue) {
    const key = `recovery/${formatStamp(now)}`;
    await post(key);
    await remember({ key, at: now, posted: entries, shown, brief, readAt: now });
    if (memory) await postNotice(outdatedNotice(memory.key, cluster, formatDate(now, zone)));
    return;
  }
  if (memory.shown !== shown) await post(memory.key);
  await remember({ ...memory, shown, brief, readAt: now });
}

function outdatedNotice(key: string, cluster: string, day: string): Notice {
  const advice = `Use the newer one of ${day}, further down in this channel.`;
  return {
    whole: true,
    key,
    card: { title: `Recovery plan OUTDATED: cluster ${cluster}`, tone: 'plain', lines: [advice], files: [] },
    inShort: { heading: 'Recovery plans OUTDATED', lines: [{ says: 'Outdated', advice }] },
  };
}

async function hash(rows: readonly unknown[]): Promise<string> {
  const texts = await inSlices(rows, (slice) => [canonicalJson(slice)]);
  return createHash('sha256').update(texts.join('')).digest('base64url');
}

/** It takes a few requests, however many guests there are. What only a guest's configuration shows is read once a day. */
async function hashOverview({ reader, spares, systems }: ScheduleContext): Promise<string> {
  const [guests, jobs, homes, services] = await Promise.all([
    reader.guests(),
    reader.replicationJobs(),
    reader.haPlacements(),
    reader.haServices(),
  ]);
  return hash([
    ...guests.map(({ vmid, name, node, status }) => [vmid, name, node, status === 'stopped']),
    ...jobs.map(({ id, target, disabled, removing, schedule }) => [id, target, disabled, removing, schedule]),
    ...homes.map(({ sid, nodes, strict }) => [sid, nodes.map(({ name, priority }) => `${name}:${priority}`), strict]),
    ...services.map(({ sid, requested = '' }) => [sid, requested]),
    ...systemRecoveryNotes(systems),
    ...(spares?.() ?? []).map(({ name }) => name),
  ]);
}
