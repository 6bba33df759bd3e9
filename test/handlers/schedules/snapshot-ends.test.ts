import { expect, test } from 'vitest';
import { snapshotEnds } from '../../../handlers/schedules/snapshot-ends.ts';
import { whyDeletionWaits } from '../../../handlers/snapshot/ends/timetable.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { formatStamp } from '../../../src/core/plans/plan.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { planContext } from '../../support/commands/call-command.ts';
import { fourNodes, NOW, snapshot, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { recalling } from '../../support/commands/recalling.ts';

const HOUR_MS = 3_600_000;
const endingIn = (hours: number) =>
  snapshot('prepatch', 0, {
    description: `Bascule: to be deleted after ${formatStamp(NOW + hours * HOUR_MS)}\nbascule:r-1 by alice`,
  });

/** One request has just given guests 110 and 117 a snapshot that ends in so many hours. */
function siteWithEnds(hours: number) {
  const made = {
    cluster: 'off',
    startedAt: NOW,
    options: { for: `${hours}h` },
    plan: { members: [110, 117].map((vmid) => ({ target: { vmid } })) },
  };
  const site = {
    world: { ...fourNodes(), snapshots: { 110: [endingIn(hours)], 117: [endingIn(hours)] } },
    context: {} as Partial<Record<keyof ScheduleContext, unknown>>,
    refused: [] as string[],
    notices: new Map<string, Notice>(),
    /** Runs the schedule at these hours, and lists what it has newly posted and asked for. */
    async runAt(...times: readonly number[]): Promise<string[]> {
      const done: string[] = [];
      for (const time of times) await snapshotEnds.run(contextAt(time, done));
      return done;
    },
  };
  let memory: unknown;
  const contextAt = (time: number, done: string[]) =>
    ({
      ...planContext(site.world, { now: NOW + time * HOUR_MS }),
      cluster: 'off',
      recall: recalling(() => memory),
      async remember(value: unknown) {
        memory = JSON.parse(JSON.stringify(value));
      },
      endedRequests: async (_commands: unknown, since: number) => (since <= NOW ? [made] : []),
      anybodysRequests: async () => [],
      isPosted: async (key: string) => site.notices.has(key),
      async postNotice(notice: Notice) {
        if (site.notices.get(notice.key)?.card.title !== notice.card.title)
          done.push(`${time}: ${/Reminder|NOT deleted|Settled/.exec(notice.card.title)?.[0]}`);
        site.notices.set(notice.key, notice);
      },
      async requestCommand(_command: string, { vmid = '' }: Record<string, string>) {
        if (site.refused.some((one) => vmid.includes(one))) return { refused: 'replication needs it' };
        done.push(`${time}: delete ${vmid}`);
        return { request: { id: 'r-2' } };
      },
      ...site.context,
    }) as unknown as ScheduleContext;
  return site;
}

// biome-ignore format: this is a table
test.each([
  ['is deleted at its end, after one reminder', 72, [1, 46, 47, 47.2, 71.9, 72], ['47: Reminder', '72: delete 110,117']],
  ['is deleted a day after a reminder that came late', 72, [100, 101, 124, 125], ['100: Reminder', '125: delete 110,117']],
  ['needs no reminder if it was taken for a day', 24, [1, 23.9, 24], ['24: delete 110,117']],
  ['is asked for again only after a day, and for each guest alone', 2, [2, 25, 26], ['2: delete 110,117', '26: delete 110', '26: delete 117']],
])('a snapshot with an end %s', async (_name, hours, times, expected) => {
  expect(await siteWithEnds(hours).runAt(...times)).toEqual(expected);
});

test.each([
  ['its reminder has reached no chat', { isPosted: async () => false }, ['47: Reminder']],
  ['the bot only watches', { onlyWatches: true }, []],
  ['the clock is in doubt', { clock: { now: () => NOW + 99 * HOUR_MS, check: { isInDoubt: () => true } } }, []],
])('nothing is deleted while %s', async (_name, context, expected) => {
  expect(await Object.assign(siteWithEnds(72), { context }).runAt(47, 48, 200)).toEqual(expected);
});

test('a namesake and a snapshot that is kept longer stay, and their reminder loses its button', async () => {
  const site = siteWithEnds(72);
  await site.runAt(47, 48);
  site.world.snapshots = { 110: [snapshot('prepatch', 0)], 117: [endingIn(500)] };
  expect(await site.runAt(72, 100)).toEqual(['72: Settled']);
  expect([...site.notices.values()].flatMap(({ offers = [] }) => offers)).toEqual([]);
});

test.each([
  ['rollback', { snapshot: 'prepatch' }],
  ['file restore', { from: 'prepatch' }],
])('a waiting %s keeps its snapshot, and a wait of over a day is posted', async (_name, intent) => {
  const site = siteWithEnds(2);
  site.context = { anybodysRequests: async () => [{ id: 'r-9', plan: { target: { vmid: 110 }, intent } }] };
  expect(await site.runAt(2)).toEqual(['2: delete 117']);
  site.world.snapshots[117] = [];
  expect(await site.runAt(26, 27)).toEqual(['27: NOT deleted']);
  site.context = {};
  expect(await site.runAt(28)).toEqual(['28: delete 110', '28: Settled']);
});

const taskOfType = (type: string) => ({ tasks: [{ type, upid: 'UPID:', node: 'ovh1', start: NOW / 1000 }] });

test.each([
  ['waits after the rollback of a container', taskOfType('vzrollback'), []],
  ['waits after the rollback of a VM', taskOfType('qmrollback'), []],
  ['does not wait after another task', taskOfType('vzstart'), ['2: delete 110,117']],
  ['waits while the tasks cannot be read', { broken: { tasks: 'timeout' } }, []],
  ['waits on a node where a backup runs', { runningBackups: { ovh1: [{ upid: 'UPID:' }] } }, ['2: delete 117']],
])('a deletion %s', async (_name, inCluster, expected) => {
  const site = siteWithEnds(2);
  Object.assign(site.world, inCluster);
  expect(await site.runAt(2)).toEqual(expected);
});

test('a guest that is refused, or whose node is off, holds up no other and is not forgotten', async () => {
  const refusing = Object.assign(siteWithEnds(2), { refused: ['110'] });
  expect(await refusing.runAt(2)).toEqual(['2: delete 117']);
  const site = siteWithEnds(2);
  withNodesOff(site.world, 'ovh2');
  expect(await site.runAt(2)).toEqual(['2: delete 110']);
  site.world = { ...fourNodes(), snapshots: { 110: [], 117: [endingIn(2)] } };
  expect(await site.runAt(3)).toEqual(['3: delete 117']);
});

test('after a gap in the store, all guests are searched for ends', async () => {
  const site = siteWithEnds(2);
  site.context = { endedRequests: async () => [] };
  expect(await site.runAt(3)).toEqual([]);
  site.context.storeDoubt = { provenUntil: NOW };
  expect(await site.runAt(4)).toEqual(['4: delete 110,117']);
});

test('a snapshot stays while its guest is down, and the reminder says so', async () => {
  const site = siteWithEnds(48);
  site.context.guestsDown = async () => new Set([110]);
  expect(await site.runAt(0, 23, 23.5, 48)).toEqual(['23: Reminder', '48: delete 117']);
  const lines = [...site.notices.values()].flatMap(({ card }) => card.lines ?? []).map(cardTextAsString);
  expect(lines.join('\n')).toMatch(/An alert says that 110 \w+ is down. The deletion waits/);
  site.context.guestsDown = async () => new Set();
  expect(await site.runAt(49)).toEqual(['49: delete 110']);
});

test.each([
  [{}, undefined],
  [{ isGuestDown: true }, 'an open alert says that the guest is down'],
  [{ isReadOnly: true }, 'Bascule is in read-only mode'],
  [{ lock: 'backup' }, 'the guest is locked (backup)'],
  [{ wasRolledBack: true }, 'the guest was rolled back in the last 24 hours'],
  [{ wasRolledBack: undefined }, 'the tasks of its node cannot be read'],
  [{ isBackupRunning: true }, 'a backup runs on its node'],
  [{ isBackupRunning: undefined }, 'the tasks of its node cannot be read'],
])('with %j, a deletion waits because %s', (found, why) => {
  const calm = {
    isReadOnly: false,
    neededBy: undefined,
    lock: undefined,
    wasRolledBack: false,
    isBackupRunning: false,
  };
  expect(whyDeletionWaits({ ...calm, ...found })).toBe(why);
});
