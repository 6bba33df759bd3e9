import { z } from 'zod';
import { DAY, HOUR, toMs, toSeconds } from '../../src/core/basics/time-units.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { defineSchedule, type Notice, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import type { Json } from '../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../src/core/plans/request.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { readSnapshotsOfEach } from '../guest/snapshots.ts';
import { findRequestNeeding, SNAPSHOT_USERS } from '../snapshot/ends/needed.ts';
import { type Group, overdueNotice, reminderNotice, settledNotice } from '../snapshot/ends/notices.ts';
import {
  dueStep,
  type Ending,
  endingSchema,
  endingsOfGuest,
  isOverdue,
  REMINDER_STANDS_MS,
  whyDeletionWaits,
} from '../snapshot/ends/timetable.ts';

const COMMANDS = ['snapshot create', 'snapshot extend', 'snapshot delete'];

export const snapshotEnds = defineSchedule({
  name: 'snapshot-ends',
  summary: 'Deletes snapshots that were given an end, a day after a reminder',
  schedule: '*/10 * * * *',
  budget: 500,
  isCheck: true,
  after: ['snapshot extend', 'snapshot delete'],
  run: (context) => run(context),
});

const memorySchema = z.object({
  /** The requests that had ended by then are known. */
  since: z.number(),
  /** The last proven gap of the store, after which all guests were searched. */
  gap: z.number().optional(),
  /** These guests may have an end that is not among the `endings`, but could not be read yet. */
  unread: z.array(z.number()),
  endings: z.array(endingSchema),
});
type Memory = z.infer<typeof memorySchema>;

/** A request is stored a little after its end, and a clock may be set back. */
const OVERLAP_MS = toMs(HOUR / 4);
/** A refusal is only logged, while a run that fails posts a card. */
const RETRY_MS = { refused: toMs(HOUR), requested: toMs(DAY) };

async function run(context: ScheduleContext): Promise<void> {
  const { clock, onlyWatches, storeDoubt } = context;
  if (onlyWatches || clock.check?.isInDoubt()) return;
  const now = clock.now();
  const before = (await context.recall(memorySchema)) ?? { since: 0, unread: [], endings: [] };
  const vmids = await findGuestsToRead(before, now, context);
  const { guests, unread, endings } = await readEndings(vmids, before.endings, context);
  await noteShownReminders(endings, now, context);
  const down = endings.length > 0 ? await context.guestsDown?.() : undefined;
  for (const ending of endings) ending.isGuestDown = down?.has(ending.vmid) || undefined;
  const due = (step: ReturnType<typeof dueStep>) => endings.filter((ending) => dueStep(ending, now) === step);
  for (const ending of due('delete').filter(({ vmid }) => !guests.has(vmid)))
    ending.waitsFor = 'the guest’s snapshots cannot be read';
  const readable = (ending: Ending) => guests.has(ending.vmid);
  for (const ending of due('remind').filter(readable)) {
    const key = `snapshot-ends/${ending.group}/${now}`;
    ending.reminder = { key, names: Math.max(ending.end, now + REMINDER_STANDS_MS) };
  }
  await deleteWhatIsFree(due('delete').filter(readable), guests, now, context);
  for (const ending of endings) ending.waitsSince = ending.waitsFor ? (ending.waitsSince ?? now) : undefined;

  const memory: Memory = { since: now - OVERLAP_MS, gap: storeDoubt?.provenUntil, unread, endings };
  // It is stored first, so that a crash cannot post a reminder twice. The next round posts what is missing.
  await context.remember(memory as Json);
  await postNotices(before, endings, now, context);
}

/** Proxmox has no list of all snapshots, so a guest is read only after a request for it, or when a step is due. */
async function findGuestsToRead(memory: Memory, now: number, context: ScheduleContext): Promise<ReadonlySet<number>> {
  const { cluster, reader, storeDoubt } = context;
  if (memory.gap !== storeDoubt?.provenUntil) return new Set((await reader.guests()).map(({ vmid }) => vmid));
  const known = new Set(memory.endings.map(({ vmid }) => vmid));
  const requests = await context.endedRequests(COMMANDS, Math.min(memory.since, now - OVERLAP_MS));
  const changed = requests
    .filter((request) => request.cluster === cluster && request.startedAt !== undefined)
    .flatMap((request) => vmidsOf(request).filter((vmid) => known.has(vmid) || givesEnd(request)));
  const due = memory.endings.filter((ending) => dueStep(ending, now)).map(({ vmid }) => vmid);
  return new Set([...memory.unread, ...changed, ...due]);
}

const vmidsOf = ({ plan }: RequestRecord) => (plan.members ?? [plan]).flatMap(({ target }) => target.vmid ?? []);
const givesEnd = ({ options }: RequestRecord) => options['for'] !== undefined || options['until'] !== undefined;

/** `guests` are those whose snapshots were read just now. What is known of the others stays, unless they are gone. */
async function readEndings(vmids: ReadonlySet<number>, known: readonly Ending[], { reader }: ScheduleContext) {
  const guests = new Map<number, Guest>();
  const unread: number[] = [];
  const endings = known.filter(({ vmid }) => !vmids.has(vmid)).map((ending) => ({ ...ending }));
  if (vmids.size === 0) return { guests, unread, endings };
  const knownByGuest = Map.groupBy(known, ({ vmid }) => vmid);
  const wanted = (await reader.guests()).filter(({ vmid }) => vmids.has(vmid));
  for (const { guest, snapshots } of await readSnapshotsOfEach(wanted, reader)) {
    const own = knownByGuest.get(guest.vmid) ?? [];
    if (snapshots) guests.set(guest.vmid, guest);
    else unread.push(guest.vmid);
    endings.push(...(snapshots ? endingsOfGuest(guest, snapshots, own) : own.map((ending) => ({ ...ending }))));
  }
  return { guests, unread, endings: endings.sort((a, b) => a.vmid - b.vmid) };
}

/** The day of a reminder begins when a chat has taken it. */
async function noteShownReminders(endings: readonly Ending[], now: number, context: ScheduleContext): Promise<void> {
  const waiting = endings.filter(({ remindedAt }) => remindedAt === undefined);
  for (const [key, same] of Map.groupBy(waiting, ({ reminder }) => reminder?.key))
    if (key !== undefined && (await context.isPosted(key))) for (const ending of same) ending.remindedAt = now;
}

async function deleteWhatIsFree(
  due: readonly Ending[],
  guests: ReadonlyMap<number, Guest>,
  now: number,
  context: ScheduleContext,
): Promise<void> {
  if (due.length === 0) return;
  const { isReadOnly, reader } = context;
  const users = await context.anybodysRequests(SNAPSHOT_USERS);
  await mapWithLimit(due, async (ending) => {
    // Only the endings of these guests are passed in.
    const { node, vmid, lock } = guests.get(ending.vmid)!;
    const [recent, backups] = await Promise.all([
      unlessFailed(() => reader.tasks(node, { since: Math.floor(toSeconds(now)) - DAY, vmid })),
      unlessFailed(() => reader.runningBackups(node)),
    ]);
    ending.waitsFor = whyDeletionWaits({
      isReadOnly,
      neededBy: findRequestNeeding(ending, users)?.id,
      isGuestDown: ending.isGuestDown,
      lock,
      wasRolledBack: recent?.tasks.some(({ type }) => type.endsWith('rollback')),
      isBackupRunning: backups && backups.length > 0,
    });
  });
  const free = due.filter(({ waitsFor }) => waitsFor === undefined);
  // One guest that is refused or fails must not hold up the others, so the second try is for each alone.
  for (const batch of groupsOf(free, (ending) => (ending.retryAt ? `${ending.group}/${ending.vmid}` : ending.group))) {
    if ((await requestDeletion(batch, now, context)) || batch.length === 1) continue;
    for (const ending of batch) await requestDeletion([ending], now, context);
  }
}

/** Resolves whether the request was made. */
async function requestDeletion(batch: Group, now: number, { requestCommand }: ScheduleContext): Promise<boolean> {
  const options = { vmid: batch.map(({ vmid }) => vmid).join(','), snapshot: batch[0].name };
  const { request, refused } = await requestCommand('snapshot delete', options, { nowOrNever: true });
  for (const ending of batch) {
    ending.retryAt = now + RETRY_MS[request ? 'requested' : 'refused'];
    ending.waitsFor = request ? undefined : refused || 'its deletion was refused';
  }
  return request !== undefined;
}

function groupsOf(endings: readonly Ending[], keyOf: (ending: Ending) => string): readonly Group[] {
  return [...Map.groupBy(endings, keyOf).values()].flatMap(([first, ...others]) => (first ? [[first, ...others]] : []));
}

/** Lists the messages that these endings call for, each with its snapshots. */
function noticesFor(endings: readonly Ending[], now: number, zone: string): readonly [Notice, Group][] {
  const reminded = groupsOf(endings, ({ reminder }) => reminder?.key ?? '').flatMap((group): [Notice, Group][] => {
    const { reminder } = group[0];
    return reminder ? [[reminderNotice(reminder, group, zone), group]] : [];
  });
  const overdue = groupsOf(
    endings.filter((ending) => isOverdue(ending, now)),
    ({ group }) => group,
  ).map((group): [Notice, Group] => [overdueNotice(`snapshot-ends/${group[0].group}/overdue`, group), group]);
  return [...reminded, ...overdue];
}

/** A notice that is posted again unchanged stays as it is. */
async function postNotices(before: Memory, endings: readonly Ending[], now: number, context: ScheduleContext) {
  const current = noticesFor(endings, now, context.zone).map(([notice]) => notice);
  const settled = noticesFor(before.endings, before.since + OVERLAP_MS, context.zone)
    .filter(([{ key }]) => !current.some((notice) => notice.key === key))
    .map(([{ key }, group]) => settledNotice(key, group));
  for (const notice of [...current, ...settled]) await context.postNotice(notice);
}
