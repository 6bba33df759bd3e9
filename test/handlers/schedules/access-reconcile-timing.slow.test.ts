import { appendFileSync } from 'node:fs';
import { afterEach, expect, test } from 'vitest';
import { accessReconcile } from '../../../handlers/schedules/access-reconcile.ts';
import { rulesWeekly } from '../../../handlers/schedules/rules-weekly.ts';
import { snapshots } from '../../../handlers/schedules/snapshots.ts';
import { accessIn, HOUR } from '../../integration/ssh-access/ssh-access.ts';
import { awaitedLater } from '../../support/awaited-later.ts';
import { openWorld, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { ed25519 } from '../../support/platforms/github-keys.ts';
import { beginAt, moment } from '../../support/setup/time.ts';

/** All other stories begin on a quiet morning. These meet midnight, New Year, 29 February and both changes of the clocks. */

let world: World;
afterEach(() => world?.close());

const { granted, grants, inside, keysOf } = accessIn(() => world);
const cards = (title: string) => world.oscar.sees().filter((text) => text.includes(title));

/** The bot starts a little earlier, however long that takes, and then its time stands at this moment. */
async function openAt(at: string, options: WorldOptions): Promise<void> {
  beginAt(moment(at) - HOUR / 12);
  world = await openWorld({ watch: true, automations: [], simulator: { speed: 0 }, ...options });
  world.clock.stands();
  await turnTo(world.clock.now());
  await turnTo(moment(at));
}

/** Turns the clocks of the bot and of the cluster, and waits for all that is due by then. */
async function turnTo(at: number): Promise<void> {
  world.tasks.passes(Math.max(0, at - world.tasks.now()));
  world.clock.passes(at - world.clock.now());
  // A round that is under way has read the clock already.
  await world.bot.schedules.settled();
  world.bot.schedules.tick();
  await world.bot.incidents.tick();
  await world.settled();
}

test.each([
  ['just before midnight', '2027-01-13T23:59:59', 'Thu 2027-01-14 07:59 CET', '20270114065959'],
  ['before New Year', '2027-12-31T23:59:59', 'Sat 2028-01-01 07:59 CET', '20280101065959'],
  ['before the clocks go forward', '2027-03-28T01:59', 'Sun 2027-03-28 10:59 CEST', '20270328085900'],
  ['to end at the first 02:30 of autumn', '2027-10-30T18:30', 'Sun 2027-10-31 02:30 CEST', '20271031003000'],
  ['to end at the second', '2027-10-30T19:30', 'Sun 2027-10-31 02:30 CET', '20271031013000'],
  ['before 29 February', '2028-02-28T20:00', 'Tue 2028-02-29 04:00 CET', '20280229030000'],
])('access for 8 hours that is granted %s lasts 8 hours', async (_when, at, shown, forSshd) => {
  await openAt(at, { ssh: true, automations: [accessReconcile] });
  await granted(103, 'for:8h');
  expect(keysOf(103, 'alice-hub')).toContain(`expiry-time="${forSshd}Z"`);
  await world.oscar.says('ssh who 103');
  await world.oscar.reads('may log in', `until ${shown}`);
  await turnTo(moment(at) + 8 * HOUR - 1000);
  await world.runs('access-reconcile');
  expect(await grants()).toHaveLength(1);
  await turnTo(moment(at) + 8 * HOUR);
  await world.runs('access-reconcile');
  await world.becomes('done', 'ssh revoke');
  expect(keysOf(103, 'alice-hub')).toBe('');
});

test.each([
  {
    when: 'New Year',
    at: '2027-12-31T23:07',
    hourly: ['20271231T2207', '20271231T2307', '20280101T0007'],
    daily: ['20271231T2207', '20271231T2307'],
    monthly: ['20271231T2207', '20271231T2307'],
    keptUntil: '2028-01-02 01:',
  },
  {
    when: 'the start of 29 February',
    at: '2028-02-28T23:07',
    hourly: ['20280228T2207', '20280228T2307', '20280229T0007'],
    daily: ['20280228T2207', '20280228T2307'],
    monthly: ['20280228T2207'],
    keptUntil: '2028-03-01 01:',
  },
  {
    when: 'the hour that spring skips',
    at: '2027-03-28T01:07',
    hourly: ['20270328T0007', '20270328T0107', '20270328T0207'],
    daily: ['20270328T0007'],
    monthly: ['20270328T0007'],
    keptUntil: '2027-03-29 04:',
  },
  {
    when: 'the hour that autumn has twice',
    at: '2027-10-31T02:07+02:00',
    hourly: ['20271031T0007', '20271031T0107', '20271031T0207'],
    daily: ['20271031T0007'],
    monthly: ['20271031T0007'],
    keptUntil: '2027-11-01 03:',
  },
])('over $when every hour, day and month has one snapshot', async ({ at, hourly, daily, monthly, keptUntil }) => {
  const house = { snapshots: [{ vmids: [120], keep: { hourly: '1d', daily: '7d', monthly: '90d' } }] };
  await openAt(at, { automations: [snapshots], cluster: { house } });
  for (const hours of [0.5, 1, 1.5, 2]) await turnTo(moment(at) + hours * HOUR);
  const names = world.guest(120)!.snapshots.map(({ name }) => name);
  const of = (kind: string) => names.filter((name) => name.includes(kind)).map((name) => name.split('-').at(-1));
  expect({ hourly: of('hourly'), daily: of('daily'), monthly: of('monthly') }).toEqual({ hourly, daily, monthly });
  await world.oscar.says('snapshot list 120');
  // The cluster's clock does not stand, so the minute depends on how busy the machine is.
  await world.oscar.reads(`${names.length} snapshots`, keptUntil);
});

test.each([
  ['spring skips', '2027-03-28T01:59'],
  ['autumn has twice', '2027-10-31T02:00+02:00'],
])('a daily report at a time that %s comes once, and again the next night', async (_when, at) => {
  await openAt(at, { cluster: { digest: { at: '02:30' } } });
  await world.bot.incidents.take('off', []);
  const seen: number[] = [];
  for (const hours of [0, 0.5, 1, 1.5, 23]) {
    await turnTo(moment(at) + hours * HOUR);
    seen.push(cards('Daily report').length);
  }
  expect(seen).toEqual([0, 1, 1, 1, 1]);
  await turnTo(moment(at) + 26 * HOUR);
  expect(cards('Daily report')).toHaveLength(2);
});

test('the nightly check runs in its very minute, and a restart in that minute does not repeat it', async () => {
  await openAt('2027-01-16T03:39:59', { ssh: true, automations: [accessReconcile] });
  await granted(103);
  const addsByHand = (name: string) =>
    appendFileSync(inside(103, 'home/alice-hub/.ssh/authorized_keys'), `${ed25519(name)} ${name}\n`);
  addsByHand('olga');
  await turnTo(moment('2027-01-16T03:39:59.999'));
  expect(cards('new finding')).toHaveLength(0);
  await turnTo(moment('2027-01-16T03:40'));
  expect(cards('new finding')).toHaveLength(1);
  addsByHand('otto');
  await world.restart();
  await turnTo(moment('2027-01-16T03:40:30'));
  expect(cards('new finding')).toHaveLength(1);
  await turnTo(moment('2027-01-17T03:40'));
  expect(cards('new finding')).toHaveLength(2);
});

test('the weekly list comes on Monday at nine by the clocks of the cluster, also after they were changed', async () => {
  await openAt('2027-03-22T08:59:59', { automations: [rulesWeekly] });
  const listsAt = async (at: string) => {
    await turnTo(moment(at));
    return cards('weekly list').length;
  };
  expect(await listsAt('2027-03-22T08:59:59.999')).toBe(0);
  expect(await listsAt('2027-03-22T09:00')).toBe(1);
  await world.restart();
  expect(await listsAt('2027-03-22T09:00:30')).toBe(1);
  expect(await listsAt('2027-03-29T08:59:59')).toBe(1);
  expect(await listsAt('2027-03-29T09:00')).toBe(2);
});

test('access that is granted while the nightly check is looking is not taken for an intruder’s', async () => {
  const looking = Promise.withResolvers<void>();
  const isGranted = Promise.withResolvers<void>();
  const slowly: typeof accessReconcile.run = (context) => {
    const accounts: typeof context.nodes.accounts = async (node, vmid) => {
      looking.resolve();
      await isGranted.promise;
      return context.nodes.accounts(node, vmid);
    };
    return accessReconcile.run({ ...context, nodes: { ...context.nodes, accounts } });
  };
  await openAt('2027-01-16T03:39', { ssh: true, automations: [{ ...accessReconcile, run: slowly }] });
  const checked = awaitedLater(turnTo(moment('2027-01-16T03:40')));
  await looking.promise;
  try {
    await world.oscar.says('ssh grant person:@alice vmid:103');
    await world.nina.clicks('Approve', 'CT 103');
    await world.becomes('done', 'ssh grant');
  } finally {
    isGranted.resolve();
  }
  await checked;
  expect([...cards('new finding'), ...cards('Schedule')]).toEqual([]);
});
