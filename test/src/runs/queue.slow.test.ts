import { describe, expect, test } from 'vitest';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openLongRuns } from './long-runs.ts';
import { openRuns } from './requests-by-id.ts';

describe('one run per guest at a time', () => {
  /** A run of 120 that stays under way until the tasks are released. */
  async function rebooting(world: World) {
    const { oscar, alice } = world;
    await oscar.says('ct reboot 120');
    await oscar.seesRequest('reboot CT 120');
    world.tasks.hold();
    await alice.clicks('Approve', 'reboot CT 120');
    return world.becomes('running', 'ct reboot');
  }

  test('two requests on one guest run one after another', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    const first = await rebooting(world);
    await oscar.says('ct shutdown 120');
    await alice.clicks('Approve', 'shut down CT 120');
    await oscar.reads('shut down CT 120', `Waits for run ${first.id} on the same guest`);
    expect(world.writes()).toHaveLength(1);
    world.tasks.release();
    await oscar.reads('CT 120 staging is shut down on ovh4');
    await world.settled();
    expect(world.writes()).toEqual([
      'POST /nodes/ovh4/lxc/120/status/reboot',
      'POST /nodes/ovh4/lxc/120/status/shutdown',
    ]);
    expect(world.simulator.effects.all.filter(({ id }) => id === '120').map(({ kind }) => kind)).toEqual([
      'reboot',
      'shutdown',
    ]);
  });

  test('approved but held back for more than five minutes: it asks again', async () => {
    const world = await openTestWorld();
    const { oscar, alice, nina } = world;
    await rebooting(world);
    await oscar.says('ct shutdown 120');
    await alice.clicks('Approve', 'shut down CT 120');
    await oscar.reads('shut down CT 120', 'Waits for run');
    world.clock.passes(6 * 60_000);
    world.tasks.release();
    await oscar.seesRequest('shut down CT 120', 'could not start within 5 min');
    expect(world.writes()).toEqual(['POST /nodes/ovh4/lxc/120/status/reboot']);
    await nina.clicks('Approve', 'shut down CT 120');
    await oscar.reads('CT 120 staging is shut down on ovh4', 'approved by nina');
  });

  test('withdrawn while it waits for the guest: it never runs, and the guest is free', async () => {
    const world = await openTestWorld();
    const { oscar, alice } = world;
    await rebooting(world);
    await oscar.says('ct shutdown 120');
    await alice.clicks('Approve', 'shut down CT 120');
    await oscar.reads('shut down CT 120', 'Waits for run');
    const { id } = await world.request('ct shutdown');
    await oscar.says(`run cancel id:${id}`);
    await oscar.reads('Cancelled by oscar: shut down CT 120');
    world.tasks.release();
    await oscar.reads('CT 120 staging was rebooted');
    await world.settled();
    expect(await world.store.reserved('guest')).toEqual(new Set());
    await oscar.says('ct stop 120');
    await alice.clicks('Approve', 'stop CT 120');
    await oscar.reads('CT 120 staging is stopped on ovh4');
  });
});

test('a drain waits for an update of another node, and its node does not count as being emptied meanwhile', async () => {
  const { world, asks, begins, card, updateHeldInApt } = await openLongRuns();
  const update = await updateHeldInApt('node update ovh4');
  const drain = await begins('node drain ovh3');
  await world.oscar.reads(drain, `Waits for run ${update} that may not run at the same time`);
  expect(card(await asks('ct start 115'))).toContain('start CT 115');
  expect(world.writes()).toEqual([]);
});

test('access ends while the bot backs up the guest', async () => {
  const { world, begins, comes, stateOf, works } = await openLongRuns();
  await works('ssh grant person:oscar vmid:110');
  const isBackingUp = () => world.writes().some((call) => call.endsWith('/vzdump'));
  world.simulator.onTask({ type: 'vzdump' }, { delayMs: 36_000_000 });
  const backup = await begins('backup run vmid:110 storage:backups');
  await comes('the backup', isBackingUp);
  await works('ssh revoke person:oscar vmid:110');
  expect(await stateOf(backup)).toBe('running');
});

test.each([
  ['backup run vmid:104 storage:backups', 'replication disable 104-0'],
  ['replication run 104-0', 'ssh revoke person:oscar vmid:104'],
])('while %s lasts, %s does not wait', async (long, urgent) => {
  const { world, begins, comes, stateOf, works } = await openLongRuns();
  await works('ssh grant person:oscar vmid:104');
  const earlier = world.writes().length;
  const isUnderWay = () => world.writes().length > earlier;
  world.tasks.hold(isUnderWay);
  const id = await begins(long);
  await comes('the long work', isUnderWay);
  await works(urgent);
  expect(await stateOf(id)).toBe('running');
});

const RECOVER = 'ct recover 104 seen:"power is off in the panel"';
const FOR_EVER = { delayMs: 600_000 };

async function ovh2Fails(world: World): Promise<void> {
  await world.simulator.unplug('ovh2');
  world.clock.passes(20_000);
  await world.bot.poller.poll('off');
}

test.each(['still waits for it', 'has ended as unknown'])(
  'a recovery goes ahead of a run that died with the node and %s',
  async (fate) => {
    const { world, approves, asks, begins, card, ends, task, until } = await openRuns({ ssh: true });
    await world.polls();
    world.simulator.onTask({ type: 'vzsnapshot' }, FOR_EVER);
    const dead = await begins('snapshot create vmid:104 snapshot:before');
    await task(dead);
    await ovh2Fails(world);
    if (fate === 'has ended as unknown')
      await until(dead, 'to give up', ({ state }) => {
        world.clock.passes(30_000);
        return state === 'in-doubt';
      });
    const id = await asks(RECOVER);
    expect(card(id)).toContain(`Run ${dead} (snapshot create) on this guest`);
    expect((await ends(await approves(id))).state).toBe('done');
    expect(world.guest(104)).toMatchObject({ node: 'ovh1', running: true });
    expect(await world.store.lostLocks(dead)).toEqual(['guest/off/104']);
  },
);

test('a run that a recovery has overtaken sends nothing more', async () => {
  const { world, begins, ends } = await openRuns({ ssh: true });
  await world.polls();
  await ends(await begins('replication disable 104-0'));
  const { store } = world;
  const write = store.writeStep.bind(store);
  const { promise: recovered, resolve } = Promise.withResolvers<void>();
  store.writeStep = async (row, audit) => {
    await write(row, audit);
    if (row.name === 'enable') await recovered;
  };
  const late = await begins('replication enable 104-0');
  await world.slack.waitFor(async () => (await store.steps(late)).length > 0, 'its intent');
  await ovh2Fails(world);
  await ends(await begins(RECOVER));
  world.simulator.onRequest({ method: 'PUT' }, { kind: 'drop' });
  resolve();
  expect((await ends(late)).card).toContain('its recovery has taken over');
  expect(world.simulator.world.state.jobs.get('104-0')?.disable).toBeTruthy();
});

test('eight long runs hold up a ninth, which says so, but no start and no recovery', async () => {
  const { world, begins, ends, task } = await openRuns({ ssh: true });
  await world.polls();
  world.simulator.onTask({ type: 'vzsnapshot', times: 7 }, FOR_EVER);
  world.simulator.onTask({ type: 'qmsnapshot' }, FOR_EVER);
  for (const vmid of [101, 102, 103, 104, 110, 117, 120, 200])
    await task(await begins(`snapshot create vmid:${vmid} snapshot:slow`));
  expect((await ends(await begins('ct start 115'))).state).toBe('done');
  const ninth = await begins('snapshot create vmid:201 snapshot:slow');
  await world.oscar.reads(ninth, 'Approved, not started yet', 'Waits for one of 8 other long runs to end');
  world.clock.passes(6 * 60_000);
  await world.oscar.reads(ninth, 'could not start within 5 min', 'It waited for one of 8');
  await ovh2Fails(world);
  expect((await ends(await begins(RECOVER))).state).toBe('done');
});
