import { DateTime } from 'luxon';
import { z } from 'zod';
import type { CardText, CommandOffer } from '../../src/core/chat/card.ts';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { guestLabel } from '../../src/core/pve/guest-label.ts';
import { findZfsCopyReport } from '../../src/core/systems/zfs-copies.ts';
import { asCode, cardText, commandText } from '../../src/core/text/card-text.ts';
import {
  findGuestsWithoutCopy,
  type GuestWithoutCopy,
  missingCopiesTitle,
  unknownCopiesLines,
} from '../replication/status/missing-copies.ts';

export const replicationMissingWeekly = defineSchedule({
  name: 'replication-missing',
  summary: 'Lists guests without a copy on another node each Monday; at once when one of them comes under HA',
  schedule: '*/5 * * * *',
  budget: 0,
  after: ['replication add', 'ha add', 'ha remove'],
  run: (context) => run(context),
});

const memorySchema = z.strictObject({
  /** The week of the last list, `2026-52`. */
  week: z.string(),
  /** The vmids under HA that have been checked. */
  ha: z.array(z.number()),
  /** The keys of the open notices, by vmid. */
  open: z.record(z.string(), z.string()),
  /** The last list, and the guests that it offers to replicate. */
  list: z.strictObject({ key: z.string(), vmids: z.array(z.number()) }).optional(),
});
type Memory = z.infer<typeof memorySchema>;

/** The list is posted from this hour of Monday on. */
const MONDAY_HOUR = 8;
const MAX_BUTTONS = 5;
const MAX_LINES = 15;

/** All guests are read only for the list, and otherwise those that may have news: most rounds take two requests. */
async function run(context: ScheduleContext): Promise<void> {
  const { clock, reader, zone } = context;
  const now = DateTime.fromMillis(clock.now(), { zone });
  const week = now.minus({ hours: MONDAY_HOUR }).toFormat('kkkk-WW');
  const services = await reader.haServices();
  const ha = services.filter(({ requested }) => requested !== 'ignored').map(({ sid }) => Number(sid.split(':')[1]));
  const memory = memorySchema.safeParse(await context.recall()).data;
  // What was so before the bot came is no news; the first Monday lists it.
  if (!memory) return context.remember({ week, ha, open: {} });
  const replicated = new Set((await reader.replicationJobs()).map(({ guest }) => guest));
  const isListOld = memory.list?.vmids.some((vmid) => replicated.has(vmid)) ?? false;
  const isDue = memory.week !== week;
  const mayHaveNews = new Set([
    ...ha.filter((vmid) => !memory.ha.includes(vmid)),
    ...Object.keys(memory.open).map(Number),
  ]);
  const only = isListOld || isDue ? undefined : mayHaveNews;
  if (only?.size === 0) return context.remember({ ...memory, ha });
  let found: readonly GuestWithoutCopy[] = [];
  // With only one node, no guest can have a copy elsewhere.
  if ((await reader.nodes()).length > 1)
    found = await findGuestsWithoutCopy(context, findZfsCopyReport(context.systems), only);
  const open = await postHaNotices(found, memory, context);
  const unread = found.filter(({ state }) => state === 'unknown').map(({ guest }) => guest.vmid);
  const seen = ha.filter((vmid) => memory.ha.includes(vmid) || !unread.includes(vmid));
  let { list } = memory;
  if (isDue) list = await postList(`replication-missing/${week}`, found, context);
  else if (list && isListOld) list = await postList(list.key, found, context, true);
  const updated: Memory = { week, ha: seen, open };
  if (list) updated.list = list;
  await context.remember(updated);
}

/** Posts each guest that came under HA without a copy, and when that has ended. It returns the notices that stay open. */
async function postHaNotices(
  found: readonly GuestWithoutCopy[],
  memory: Memory,
  context: ScheduleContext,
): Promise<Memory['open']> {
  const open = { ...memory.open };
  const haWithoutCopy = found.filter(({ isHa }) => isHa);
  for (const [vmid, key] of Object.entries(open)) {
    if (haWithoutCopy.some(({ guest }) => guest.vmid === Number(vmid))) continue;
    const title = `Resolved: ${vmid} has a copy on another node, or HA no longer manages it`;
    await context.postNotice({ key, card: { title, tone: 'good' } });
    delete open[vmid];
  }
  for (const missing of haWithoutCopy) {
    const { vmid } = missing.guest;
    if (missing.state !== 'none' || memory.ha.includes(vmid)) continue;
    const key = `replication-missing/ha/${vmid}/${context.clock.now()}`;
    await context.postNotice({ key, ...haNotice(missing) });
    open[vmid] = key;
  }
  return open;
}

function haNotice({ guest, canAdd, hasSentCopy, isByChoice, says, target }: GuestWithoutCopy): Omit<Notice, 'key'> {
  const lines: CardText[] = [
    `If ${guest.node} fails, HA moves it to another node, where it cannot start: its disks are not there.`,
  ];
  const titleSaysIt = canAdd && !hasSentCopy;
  if (!titleSaysIt) lines.push(says);
  const leaveHa = cardText`take it out of HA: ${commandText('ha remove', { vmid: guest.vmid })}`;
  if (canAdd) lines.push('Next: replicate it to another node.');
  else if (isByChoice) lines.push(cardText`Next: move its disks to ZFS or a shared storage, or ${leaveHa}`);
  else lines.push(cardText`Next: remove what keeps it from being replicated, or ${leaveHa}`);
  return {
    card: {
      title: `HA without a replica: ${guestLabel(guest)} can start only on ${guest.node}`,
      tone: 'warning',
      lines,
    },
    offers: canAdd ? [offerFor({ guest, target })] : [],
  };
}

/**
 * A guest whose storage cannot be replicated is somebody's choice, and so is any guest where the site has switched the
 * rule off. It is listed only if HA counts on it.
 */
async function postList(
  key: string,
  found: readonly GuestWithoutCopy[],
  context: ScheduleContext,
  isPosted = false,
): Promise<Memory['list']> {
  const { cluster, root } = context;
  const wantsCopies = context.defaults.rules.replication !== false;
  const listed = found.filter(
    ({ isByChoice, isHa, state }) => isHa || (wantsCopies && state !== 'unknown' && !isByChoice),
  );
  const addable = listed.filter(({ canAdd }) => canAdd);
  if (listed.length === 0) {
    const title = `Resolved: every guest that can be replicated has a copy on another node: cluster ${cluster}`;
    const inShort = { lines: [{ says: 'Resolved, every guest that can be replicated has a copy' }] };
    if (isPosted) await context.postNotice({ whole: true, key, card: { title, tone: 'good' }, inShort });
    return undefined;
  }
  const lines = listed
    .slice(0, MAX_LINES)
    .map(({ guest, isHa, says }) => `${guestLabel(guest)}${isHa ? ' (HA)' : ''}: ${says}`);
  if (listed.length > MAX_LINES) lines.push(`and ${listed.length - MAX_LINES} more`);
  await context.postNotice({
    whole: true,
    key,
    card: {
      title: missingCopiesTitle(listed, cluster),
      tone: 'warning',
      lines: [
        'If its node fails, such a guest is down until the node is back, or loses data.',
        ...unknownCopiesLines(listed, findZfsCopyReport(context.systems)),
        ...lines,
      ],
      hints: [cardText`All: ${asCode(`${root}replication missing`)}`],
    },
    offers: addable.slice(0, MAX_BUTTONS).map(offerFor),
    inShort: {
      lines: [
        {
          says: 'Guests without a known current copy on another node',
          count: listed.length,
          command: 'replication missing',
        },
      ],
    },
  });
  return { key, vmids: addable.map(({ guest }) => guest.vmid) };
}

/** The target is that of the config. Without one the button asks for it. */
const offerFor = ({ guest: { vmid }, target = '' }: Pick<GuestWithoutCopy, 'guest' | 'target'>): CommandOffer => ({
  label: `Replicate ${vmid}`,
  style: 'primary',
  command: 'replication add',
  options: { vmid: String(vmid), target },
});
