import { beforeEach, expect, test } from 'vitest';
import { recoveryPlans } from '../../../handlers/schedules/recovery-plan.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import type { Json } from '../../../src/core/plans/plan.ts';
import { BOT, defaults } from '../../support/commands/call-command.ts';
import { type FakeWorld, fakeView, fourNodes, NOW, withNodesOff } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { report, trouble } from '../../support/commands/fake-systems.ts';
import { recalling } from '../../support/commands/recalling.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;

let world: FakeWorld;
let now: number;
let kept: Json | undefined;
let notices: Notice[];
let systems: ScheduleContext['systems'];
beforeEach(() => {
  world = fourNodes();
  now = NOW;
  kept = undefined;
  systems = undefined;
  notices = [];
});

/** One run, after some time; what it posted or edited. */
async function after(ms: number): Promise<readonly Notice[]> {
  now += ms;
  notices = [];
  const context: ScheduleContext = {
    anybodysRequests: async () => [],
    isPosted: async () => true,
    hasBudget: async () => true,
    dueAt: () => 0,
    onlyWatches: false,
    testRecords: async () => [],
    cluster: 'off',
    clock: { now: () => now, wait: async () => {} },
    zone: 'Europe/Paris',
    root: '/pve ',
    reader: fakeView(world),
    nodes: fakeNodes([]),
    kept: { entries: async () => [], entry: async () => undefined },
    github: { keys: () => Promise.reject(new Error('no GitHub here')) },
    defaults,
    sites: [],
    bot: BOT,
    systems,
    requests: async () => [],
    people: async () => [],
    endedRequests: async () => [],
    departures: async () => [],
    runs: () => true,
    showAlerts: async () => {},
    tellPerson: async () => {},
    isReadOnly: false,
    recall: recalling(() => kept),
    async remember(value) {
      kept = JSON.parse(JSON.stringify(value));
    },
    requestCommand: async () => ({ refused: 'it asks for nothing' }),
    postNotice: async (notice) => void notices.push(notice),
  };
  await recoveryPlans.run(context);
  return notices;
}

test('the recovery plan is posted once, and stays as it is while nothing in it changes', async () => {
  const [first] = await after(0);
  expect(first?.card).toMatchObject({ title: 'Recovery plan: cluster off' });
  expect(first?.card.files?.map(({ name }) => name)).toEqual(['recovery-plan-off.html', 'recovery-plan-off.md']);
  expect(await after(HOUR)).toEqual([]);
  expect(await after(DAY)).toEqual([]);
});

test('the posted recovery plan is updated within the hour when a guest moves, with the change on top', async () => {
  const [first] = await after(0);
  world.guests = world.guests.map((guest) => (guest.vmid === 117 ? { ...guest, node: 'ovh4' } : guest));
  const [second, ...more] = await after(HOUR);
  expect(more).toEqual([]);
  expect(second?.key).toBe(first?.key);
  expect(second?.card.lines?.[0]).toMatch(/^Changed since Sun 15 Nov: CT 117 wiki: now on ovh4; if that fails, /);
  expect(second?.card.files?.[1]?.text).toContain('## Changed since Sun 15 Nov\n\n- CT 117 wiki: now on ovh4');
});

test('a new recovery plan is posted every week, and the old one says that it is outdated and loses its files', async () => {
  const [first] = await after(0);
  world.guests = world.guests.slice(1);
  const [second, old] = await after(7 * DAY);
  expect(second?.key).not.toBe(first?.key);
  expect(second?.card.lines?.[0]).toBe('Changed since Sun 15 Nov: CT 103 robotoff is gone');
  expect(old).toMatchObject({
    whole: true,
    key: first?.key,
    card: {
      title: 'Recovery plan OUTDATED: cluster off',
      tone: 'plain',
      lines: ['Use the newer one of Sun 22 Nov, further down in this channel.'],
      files: [],
    },
  });
});

test('while a node is away the plan of before stays, since people follow it now', async () => {
  await after(0);
  withNodesOff(world, 'ovh2');
  expect(await after(HOUR)).toEqual([]);
  expect(await after(7 * DAY)).toEqual([]);
});

test('guests that cannot be read just now are no change', async () => {
  await after(0);
  world.broken = { guestDetail: 'Connection timed out' };
  expect(await after(DAY)).toEqual([]);
});

test('a system that breaks and heals leaves the plan alone; one that is built otherwise is in it within the hour', async () => {
  const recovery = ['3 monitors, 2 are needed.'];
  systems = [report({ recovery })];
  const [first] = await after(0);
  systems = [report({ recovery, state: '1 disk DOWN', troubles: [trouble()], unknown: ['Pools: no answer'] })];
  expect([...(await after(HOUR)), ...(await after(DAY))]).toEqual([]);
  systems = [report({ recovery: ['5 monitors, 3 are needed.'] })];
  const [second] = await after(HOUR);
  expect(second?.key).toBe(first?.key);
  expect(second?.card.lines?.[0]).toContain('Ceph: its lines are different');
  expect(second?.card.files?.[1]?.text).toContain('5 monitors');
});

test('a single host gets a plan with its stopped guests too, which stays while the host is empty or mostly so', async () => {
  const guests = world.guests.map((guest) => ({ ...guest, node: 'ovh1', status: 'stopped' as const, onboot: false }));
  world = { ...world, nodes: world.nodes.slice(0, 1), guests, jobs: [], states: [], services: [] };
  const [first] = await after(0);
  expect(first?.card.files?.[1]?.text).toMatch(/Create the backup job again.*117 wiki/s);
  world.guests = guests.slice(0, 1);
  expect(await after(8 * DAY)).toEqual([]);
  world.guests = [];
  expect(await after(30 * DAY)).toEqual([]);
  world.guests = guests.slice(1);
  const [second] = await after(HOUR);
  expect(second?.card.lines?.[0]).toContain('CT 103 robotoff is gone');
});
