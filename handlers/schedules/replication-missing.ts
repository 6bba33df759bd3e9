import { DateTime } from 'luxon';
import { z } from 'zod';
import type { Offer } from '../../src/core/card.ts';
import { seenCopies } from '../../src/core/copies.ts';
import { Failed } from '../../src/core/failure.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/schedule.ts';
import { missingCopies, missingTitle, type NoCopy, unsureLines } from '../replication/parts/missing.ts';
import { usualTarget } from '../replication/parts/obstacle.ts';

export const replicationMissingWeekly = defineSchedule({
  name: 'replication-missing',
  summary: 'Lists guests without a copy on another node each Monday; at once when one of them comes under HA',
  schedule: '*/5 * * * *',
  budget: 0,
  after: ['replication add', 'ha add', 'ha remove'],
  async run(context) {
    try {
      await look(context);
    } catch (error) {
      // Monitoring reports a cluster that does not answer; the next round looks again.
      if (!(error instanceof Failed && error.failure.kind === 'unavailable')) throw error;
    }
  },
});

const memorySchema = z.strictObject({
  /** The week of the last list, `2026-52`. */
  week: z.string(),
  /** Guests under HA that it has looked at. */
  ha: z.array(z.number()),
  /** Notices that stand open, by vmid: their key. */
  open: z.record(z.string(), z.string()),
  /** The last list, and whom it offers to replicate. */
  list: z.strictObject({ key: z.string(), vmids: z.array(z.number()) }).optional(),
});
type Memory = z.infer<typeof memorySchema>;

/** Hour of Monday from which the list is posted. */
const MORNING = 8;
/** Buttons of one message. */
const MOST_BUTTONS = 5;
const MOST_LINES = 15;

/** Every guest is read only for the list, else those of which there may be news: most rounds are two calls. */
async function look(context: ScheduleContext): Promise<void> {
  const { clock, reader, zone } = context;
  const now = DateTime.fromMillis(clock.now(), { zone });
  const week = now.minus({ hours: MORNING }).toFormat('kkkk-WW');
  const services = await reader.haServices();
  const ha = services.filter(({ requested }) => requested !== 'ignored').map(({ sid }) => Number(sid.split(':')[1]));
  const memory = memorySchema.safeParse(await context.recall()).data;
  // What was so before the bot came is no news; the first Monday lists it.
  if (!memory) return context.remember({ week, ha, open: {} });
  const replicated = new Set((await reader.replicationJobs()).map(({ guest }) => guest));
  const isListOld = memory.list?.vmids.some((vmid) => replicated.has(vmid)) ?? false;
  const isDue = memory.week !== week;
  const watched = new Set([...ha.filter((vmid) => !memory.ha.includes(vmid)), ...Object.keys(memory.open).map(Number)]);
  const only = isListOld || isDue ? undefined : watched;
  if (only?.size === 0) return context.remember({ ...memory, ha });
  // Where there is one node, nobody can have a copy elsewhere.
  const found =
    (await reader.nodes()).length < 2 ? [] : await missingCopies(context, seenCopies(context.systems), only);
  const open = await underHa(found, memory, context);
  const unread = found.filter(({ state }) => state === 'unknown').map(({ guest }) => guest.vmid);
  const seen = ha.filter((vmid) => memory.ha.includes(vmid) || !unread.includes(vmid));
  const list = isDue
    ? await post(`replication-missing/${week}`, found, context)
    : memory.list && isListOld
      ? await post(memory.list.key, found, context, true)
      : memory.list;
  await context.remember({ week, ha: seen, open, ...(list ? { list } : {}) });
}

/** Posts who came under HA without a copy, and when that has ended. Returns what stands open. */
async function underHa(found: readonly NoCopy[], memory: Memory, context: ScheduleContext): Promise<Memory['open']> {
  const open = { ...memory.open };
  const bare = found.filter(({ isHa }) => isHa);
  for (const [vmid, key] of Object.entries(open)) {
    if (bare.some(({ guest }) => guest.vmid === Number(vmid))) continue;
    const title = `Resolved: ${vmid} has a copy on another node, or HA no longer manages it`;
    await context.tell({ key, card: { title, tone: 'good' } });
    delete open[vmid];
  }
  for (const one of bare) {
    const { vmid } = one.guest;
    if (one.state !== 'none' || memory.ha.includes(vmid)) continue;
    const key = `replication-missing/ha/${vmid}/${context.clock.now()}`;
    await context.tell({ key, ...haNotice(one, context) });
    open[vmid] = key;
  }
  return open;
}

function haNotice({ guest, canAdd, isByChoice, says }: NoCopy, context: ScheduleContext): Omit<Notice, 'key'> {
  const { root } = context;
  const remedy = isByChoice
    ? 'move its disks to ZFS or a shared storage'
    : 'remove what keeps it from being replicated';
  const next = canAdd
    ? 'replicate it to another node.'
    : `${remedy}, or take it out of HA: ${root}ha remove vmid:${guest.vmid}`;
  return {
    card: {
      title: `HA without a replica: ${guestLabel(guest)} can start only on ${guest.node}`,
      tone: 'warning',
      lines: [
        `If ${guest.node} fails, HA moves it to another node, where it cannot start: its disks are not there.`,
        ...(canAdd && says.startsWith('NO ') ? [] : [says]),
        `Next: ${next}`,
      ],
    },
    offers: canAdd ? [offerFor(guest, context)] : [],
  };
}

/** Those whose storage cannot be replicated are a choice that somebody made, unless HA counts on them. */
async function post(
  key: string,
  found: readonly NoCopy[],
  context: ScheduleContext,
  isPosted = false,
): Promise<Memory['list']> {
  const { cluster, root } = context;
  const listed = found.filter(({ isByChoice, isHa, state }) => isHa || (state !== 'unknown' && !isByChoice));
  const addable = listed.filter(({ canAdd }) => canAdd).map(({ guest }) => guest);
  if (listed.length === 0) {
    const title = `Resolved: every guest that can be replicated has a copy on another node: cluster ${cluster}`;
    if (isPosted) await context.tell({ whole: true, key, card: { title, tone: 'good' } });
    return undefined;
  }
  const lines = listed.map(({ guest, isHa, says }) => `${guestLabel(guest)}${isHa ? ' (HA)' : ''}: ${says}`);
  await context.tell({
    whole: true,
    key,
    card: {
      title: missingTitle(listed, cluster),
      tone: 'warning',
      lines: [
        'If its node fails, such a guest is down until the node is back, or loses data.',
        ...unsureLines(listed, seenCopies(context.systems)),
        ...lines.slice(0, MOST_LINES),
        ...(lines.length > MOST_LINES ? [`and ${lines.length - MOST_LINES} more`] : []),
      ],
      footer: `All: ${root}replication missing`,
    },
    offers: addable.slice(0, MOST_BUTTONS).map((guest) => offerFor(guest, context)),
  });
  return { key, vmids: addable.map(({ vmid }) => vmid) };
}

/** The target of the config; without one the button asks for it. */
const offerFor = ({ node, vmid }: NoCopy['guest'], { defaults }: ScheduleContext): Offer => ({
  label: `Replicate ${vmid}`,
  style: 'primary',
  command: 'replication add',
  options: { vmid: String(vmid), target: usualTarget(defaults, node) ?? '' },
});
