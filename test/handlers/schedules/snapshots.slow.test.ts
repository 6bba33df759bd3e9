import { describe, expect, test } from 'vitest';
import { snapshots as automation, snapshots } from '../../../handlers/schedules/snapshots.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { HOUR } from '../../integration/ssh-access/ssh-access.ts';
import { BOT, planOf } from '../../support/commands/call-command.ts';
import { type FakeWorld, fakeView, job, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { recalling } from '../../support/commands/recalling.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { moment } from '../../support/setup/time.ts';
import { everyone, PARIS, scheduledSnapshot, withScheduledGuests } from '../snapshot/schedule/scheduled-guests.ts';
import { openAt } from './standing-clock.ts';

describe('snapshot keep on its schedule', () => {
  function around(world: FakeWorld, refuses = false) {
    const asked: string[] = [];
    const notices: Notice[] = [];
    const open: Plan[] = [];
    const context: ScheduleContext = {
      anybodysRequests: async () => [],
      isPosted: async () => true,
      hasBudget: async () => true,
      dueAt: () => 0,
      onlyWatches: false,
      testRecords: async () => [],
      cluster: 'off',
      clock: { now: () => NOW, wait: async () => {} },
      zone: PARIS,
      root: '/pve ',
      reader: fakeView(world),
      nodes: fakeNodes([]),
      kept: { entries: async () => [], entry: async () => undefined },
      github: { keys: () => Promise.reject(new Error('no GitHub here')) },
      defaults: everyone,
      sites: [],
      bot: BOT,
      requests: async () => open.map((plan) => ({ plan }) as RequestRecord),
      people: async () => [],
      endedRequests: async () => [],
      departures: async () => [],
      runs: () => true,
      showAlerts: async () => {},
      tellPerson: async () => {},
      isReadOnly: false,
      recall: async () => undefined,
      remember: async () => {},
      async requestCommand(command, options) {
        asked.push(command);
        if (refuses) return { refused: 'the budget of today is used up' };
        const plan = await planOf(command, options, world, {
          defaults: everyone,
          reserved: open.flatMap((one) => one.reserves),
        });
        open.push(plan);
        return { request: { plan } as RequestRecord };
      },
      postNotice: async (notice) => void notices.push(notice),
    };
    return { context, asked, notices, open };
  }

  test('it asks as often as there are plans, and for nothing when nothing is due', async () => {
    const world = withScheduledGuests(20);
    const { context, asked, open } = around(world);
    await automation.run(context);
    expect(asked).toEqual(['snapshot keep', 'snapshot keep', 'snapshot keep']);
    expect(open.flatMap(({ locks }) => locks)).toHaveLength(20);
    await automation.run(context);
    expect(asked).toHaveLength(3);
  });

  test('a refusal ends the round', async () => {
    const { context, asked } = around(withScheduledGuests(20), true);
    await automation.run(context);
    expect(asked).toHaveLength(1);
  });

  test('it tells of a guest that a rule names and that cannot be snapshotted, under the same key each time', async () => {
    const world = withScheduledGuests(2);
    world.unable = [301];
    world.guests[0] = { ...world.guests[0]!, lock: 'backup' };
    const { context, asked, notices } = around(world);
    await automation.run(context);
    await automation.run(context);
    expect(asked).toEqual([]);
    expect(notices).toHaveLength(2);
    expect(notices[0]!.key).toBe(notices[1]!.key);
    expect(notices[0]!.card.lines).toEqual([expect.stringContaining('CT 301 ct1: no snapshot is possible')]);
  });

  test('the notice is posted anew for a new guest or after days, but not for a count that grows or a guest that leaves it', async () => {
    const world = withScheduledGuests(3);
    world.jobs = [job('300-0', world.guests[0]!.node, 'ovh3')];
    const { context, notices } = around(world, true);
    let memory: unknown;
    let now = NOW;
    const clock = { ...context.clock, now: () => now };
    const round = async (expired: number, unable: number[], hoursLater = 0.01) => {
      now += hoursLater * HOUR;
      world.snapshots[300] = Array.from({ length: expired }, (_, index) =>
        scheduledSnapshot('hourly', NOW / 1000 - (900 + index) * 3600),
      );
      world.unable = unable;
      const remember = async (value: typeof memory) => {
        memory = value;
      };
      await automation.run({ ...context, clock, reader: fakeView(world), recall: recalling(() => memory), remember });
      return notices.at(-1)!;
    };
    const first = await round(2, [301]);
    const grown = await round(3, [301]);
    expect(grown.card.lines).not.toEqual(first.card.lines);
    expect([grown.key, (await round(4, [])).key]).toEqual([first.key, first.key]);
    await round(0, []);
    expect((await round(4, [])).key).toBe(first.key);
    expect((await round(4, [302])).key).not.toBe(first.key);
    await round(0, []);
    const earlier = notices.map(({ key }) => key);
    expect(earlier).not.toContain((await round(2, [301], 72)).key);
  });
});

async function openWithHourlySnapshots(...vmids: number[]) {
  return openTestWorld({
    ssh: true,
    cluster: { house: { snapshots: [{ vmids, keep: { hourly: '3h' } }] } },
  });
}

describe('scheduled snapshots', () => {
  test('scheduled snapshots are taken when due and deleted at their age, and nothing is asked in between', async () => {
    const world = await openWithHourlySnapshots(103);
    const made = () => world.guest(103)!.snapshots.filter(({ name }) => name.startsWith('bascule-hourly-'));
    const counts: number[] = [];
    for (let hour = 0; hour < 5; hour += 1) {
      await world.runs('snapshots');
      await world.runs('snapshots');
      counts.push(made().length);
      world.clock.passes(3_600_000);
      world.tasks.passes(3_600_000);
    }
    expect(counts).toEqual([1, 2, 3, 3, 3]);
    const asked = await world.store.requests({ limit: 50 });
    expect(asked.map(({ command, state, requester }) => `${command} ${state} ${requester}`)).toEqual(
      Array(5).fill('snapshot keep done automation:snapshots'),
    );
    expect(made().at(-1)?.description).toMatch(/^scheduled hourly\nbascule:/);
  });

  test('are neither made nor deleted by a bot whose clock has jumped, and that is told', async () => {
    const world = await openWithHourlySnapshots(103);
    await world.runs('snapshots');
    const names = () => world.guest(103)!.snapshots.map(({ name }) => name);
    const before = names();
    world.clock.passes(400 * 24 * 3_600_000);
    await world.runs('snapshots');
    expect(names()).toEqual(before);
    await world.oscar.reads('Scheduled snapshots NOT possible', 'the clocks of ovh2 and of the bot differ');
  });

  test('one that fails stops no other, is not taken for done, and is tried again', async () => {
    const world = await openWithHourlySnapshots(103, 115);
    world.simulator.failNext({ method: 'POST', path: /\/103\/snapshot$/ }, { status: 500, reason: 'pool is full' });
    await world.oscar.says('snapshot keep');
    await world.oscar.runsIt();
    await world.oscar.reads(
      '1 of 2 steps did not work',
      'CT 103',
      'pool is full',
      'The finished steps were not undone',
    );
    const made = (vmid: number) => world.guest(vmid)!.snapshots.filter(({ name }) => name.startsWith('bascule-'));
    expect([made(103).length, made(115).length]).toEqual([0, 1]);
    await world.runs('snapshots');
    expect([made(103).length, made(115).length]).toEqual([1, 1]);
  });

  test('are listed with their end, beside what only the node knows; it stops a rollback before anybody approves', async () => {
    const world = await openWithHourlySnapshots(103);
    await world.runs('snapshots');
    await world.vera.says('snapshot list 103');
    await world.vera.reads(
      '1 snapshot, 1 more that Proxmox does not show',
      'schedule, hourly',
      'Schedule keeps: hourly 3 h',
      '__replicate_103-0',
    );
    const guest = world.guest(103)!;
    const [made] = guest.snapshots;
    guest.onDisk = [{ name: 'by-zfs', at: made!.snaptime + 60 }];
    for (const ugid of ['bascule@pve', 'bascule@pve!operate']) world.simulator.grant(ugid, '/vms', 'BasculeRollback');
    await world.alice.says(`snapshot rollback 103 ${made!.name}`);
    await world.alice.reads('was not rolled back', 'Proxmox does not know of: by-zfs on rootfs', 'zfs destroy');
  });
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
  const { world, turnTo } = await openAt(at, { automations: [snapshots], cluster: { house } });
  for (const hours of [0.5, 1, 1.5, 2]) await turnTo(moment(at) + hours * HOUR);
  const names = world.guest(120)!.snapshots.map(({ name }) => name);
  const of = (kind: string) => names.filter((name) => name.includes(kind)).map((name) => name.split('-').at(-1));
  expect({ hourly: of('hourly'), daily: of('daily'), monthly: of('monthly') }).toEqual({ hourly, daily, monthly });
  await world.oscar.says('snapshot list 120');
  // The cluster's clock does not stand, so the minute depends on how busy the machine is.
  await world.oscar.reads(`${names.length} snapshots`, keptUntil);
});
