import {
  isRecordOf,
  scheduleMemorySchema,
  type TestRecord,
  type TestRefusal,
} from '../../src/core/backups/restore-tests/records.ts';
import { BACKUP_TEST, copyOfTest, TEST_SCHEDULE } from '../../src/core/backups/restore-tests/verdict.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { fail, unlessFailed } from '../../src/core/failure.ts';
import { OPEN_REQUEST_STATES, RUNNABLE_STATES } from '../../src/core/plans/request.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { type BackupInventory, readBackupInventory } from '../backup/inventory/all-backups.ts';
import { tokenCannotSeeBackups } from '../backup/inventory/token-rights.ts';
import { endOfNight, SHORTEST_TEST_MS } from '../backup/restore-test/deadline.ts';
import { earliestBegin, guestsToTest } from '../backup/restore-test/turns.ts';
import { whyNoBackupToTest, whyStorageIsAway } from './backup-tests/testable.ts';

export const backupTests = defineSchedule({
  name: TEST_SCHEDULE,
  summary: 'Boots each guest from its backup once a month, at night; off unless the config names it',
  schedule: '40 4 * * *',
  budget: 3,
  hasBudgetPerDate: true,
  optIn: true,
  isCheck: true,
  after: [BACKUP_TEST],
  run: (context) => run(context),
});

/** Each try costs a plan. The next round goes on with the guests that this one has not reached. */
const MAX_TRIES = 20;

interface Night {
  readonly beganAt: number;
  readonly endsAt: number;
}

function nightOf({ dueAt, zone }: ScheduleContext): Night {
  const beganAt = dueAt();
  return { beganAt, endsAt: endOfNight(beganAt, zone) };
}

/** Why guests could not be tested, by vmid. */
class Refusals extends Map<number, TestRefusal> {
  note({ vmid, name }: Guest, kind: TestRefusal['kind'], why: string, at: number): void {
    this.set(vmid, { vmid, name, at, kind, why: why.split('\n')[0]?.replace(/\.$/, '') ?? '' });
  }
}

/** Tests run one after the other. So each round begins at most one, and another follows while the night has more to do. */
async function run(context: ScheduleContext): Promise<'postponed' | undefined> {
  const { clock, reader } = context;
  const night = nightOf(context);
  if (context.onlyWatches || clock.now() + SHORTEST_TEST_MS > night.endsAt) return undefined;
  const open = await findTestsInTheWay(context);
  if (open.some(({ state }) => RUNNABLE_STATES.includes(state))) return 'postponed';

  const now = clock.now();
  const { since, refusals: earlier } = (await context.recall(scheduleMemorySchema)) ?? {
    since: now,
    refusals: [],
  };
  const refusals = new Refusals();
  const inventory = await readInventory(context);
  const testable: Guest[] = [];
  const asleep: Guest[] = [];
  for (const guest of await reader.guests()) {
    const away = whyStorageIsAway(guest, inventory);
    if (away) asleep.push(guest);
    const why = away ?? whyNoBackupToTest(guest, inventory);
    if (why === undefined) testable.push(guest);
    else refusals.note(guest, 'listing', why, now);
  }
  const records = await readRecords([...testable, ...asleep], context);
  const scene = { now, nightBeganAt: night.beganAt, since };
  const due = guestsToTest(testable, records, scene);

  // A guest that only waits for its turn is no longer held up by a node that was busy.
  const earlierOf = new Map(earlier.map((refusal) => [refusal.vmid, refusal]));
  for (const { guest, isForTonight } of due) {
    const refusal = earlierOf.get(guest.vmid);
    if (refusal?.kind === 'lasting' || (refusal?.kind === 'passing' && isForTonight)) refusals.set(guest.vmid, refusal);
  }

  const tonight = due.filter(({ isForTonight }) => isForTonight).map(({ guest }) => guest);
  const queue = tonight.filter(({ vmid }) => now >= earliestBegin(records.get(vmid), night));
  let isUnfinished = false;
  if (open[0]) for (const guest of queue) refusals.note(guest, 'passing', `Request ${open[0].id} is still open`, now);
  else if (await context.hasBudget()) isUnfinished = await beginNextTest(queue, refusals, night, context);
  await context.remember({ since, refusals: [...refusals.values()] });
  // A server that sleeps may still wake before the night ends.
  const awaitsServer = guestsToTest(asleep, records, scene).some(({ isForTonight }) => isForTonight);
  return isUnfinished || awaitsServer || queue.length < tonight.length ? 'postponed' : undefined;
}

/** A test that waits for a node that is away, to remove its copy, holds up no other. */
async function findTestsInTheWay({ reader, requests }: ScheduleContext) {
  const open = (await requests(OPEN_REQUEST_STATES)).filter(({ command }) => command === BACKUP_TEST);
  if (open.length === 0) return open;
  const away = (await reader.nodes()).filter(({ online }) => !online).map(({ name }) => name);
  return open.filter((test) => test.state !== 'undoing' || !away.includes(copyOfTest(test)?.node ?? ''));
}

/** Requests the test of the first guest that is not refused. Resolves whether another round is worth it tonight. */
async function beginNextTest(queue: readonly Guest[], refusals: Refusals, night: Night, context: ScheduleContext) {
  const busyNodes = new Map<string, string>();
  let tries = 0;
  for (const guest of queue) {
    const earlier = refusals.get(guest.vmid);
    if (earlier?.kind === 'lasting' && earlier.at >= night.beganAt) continue;
    const busy = busyNodes.get(guest.node);
    if (busy !== undefined) {
      if (earlier?.kind !== 'lasting') refusals.note(guest, 'passing', busy, context.clock.now());
      continue;
    }
    if (tries === MAX_TRIES) return true;
    tries += 1;
    const { request, refused = '', mayPass } = await context.requestCommand(BACKUP_TEST, { vmid: String(guest.vmid) });
    if (request) {
      refusals.delete(guest.vmid);
      return true;
    }
    refusals.note(guest, mayPass ? 'passing' : 'lasting', refused, context.clock.now());
    if (mayPass) busyNodes.set(guest.node, refused);
  }
  return busyNodes.size > 0;
}

/** The backups are listed once for all guests: the plan for a guest without a backup would search every node. */
async function readInventory({ reader }: ScheduleContext): Promise<BackupInventory> {
  const inventory = await readBackupInventory({ reader });
  // A backup that is known from another source cannot be restored with this token.
  if (!(await tokenCannotSeeBackups(reader))) return inventory;
  return fail('no-privilege', {
    what: 'No backup was tested',
    why: inventory.unread[0] ?? 'The token of the bot may not read backups',
    next: cardText`check what the bot can read: ${asCode('{root}backup list')}`,
  });
}

/** Only its config shows that a guest was rebuilt under the number of a tested one. */
async function readRecords(guests: readonly Guest[], context: ScheduleContext): Promise<Map<number, TestRecord>> {
  const stored = new Map((await context.testRecords()).map((record) => [record.vmid, record]));
  const tested = guests.filter(({ vmid, status }) => stored.has(vmid) && status !== 'unknown');
  await mapWithLimit(tested, async (guest) => {
    const detail = await unlessFailed(() => context.reader.guestDetailFromConfig(guest));
    if (detail && !isRecordOf(stored.get(guest.vmid)!, detail)) stored.delete(guest.vmid);
  });
  return stored;
}
