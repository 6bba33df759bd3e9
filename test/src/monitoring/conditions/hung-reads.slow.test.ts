import { expect, onTestFinished, test } from 'vitest';
import { openFleetWorld } from '../../../support/fakes/fleet-world.ts';

test.each([
  { access: 'with SSH', settings: {} },
  { access: 'without SSH', settings: { shell: undefined } },
])(
  'a hung zpool $access is posted soon, calls people once, leaves two workers, and is checked again',
  async ({ settings }) => {
    const world = await openFleetWorld({
      at: '2027-01-12T09:00',
      clusters: ['s1'],
      isTidy: true,
      automations: [],
      nights: 1,
      snapshots: 0,
      cluster: () => settings,
    });
    onTestFinished(() => world.close());
    const sim = world.fleet.cluster('s1');
    if ('shell' in settings) sim.nodeProgram('s1a').config!.verbs = [];
    const { workers } = sim.world;
    workers.proxyTimeoutMs = 0;
    await world.startBot();
    await world.passes(8, 4);

    workers.switchProgram('s1a', 'zpool', false);
    const { messages } = await world.hears(async () => {
      await world.passes(16, 2);
      await world.stopBot();
      await world.startBot();
      await world.passes(4, 2);
    });
    expect(messages.map(({ title }) => title)).toEqual([expect.stringMatching(/ZFS does NOT ANSWER on s1a: \w/)]);
    const later = await world.hears(() => world.passes(40, 8));
    const calls = [messages, later.messages].map((some) => some.filter((one) => one.calls).length);
    expect(calls).toEqual('shell' in settings ? [0, 1] : [1, 0]);
    expect(workers.heldOn('s1a')).toHaveLength(1);

    workers.switchProgram('s1a', 'zpool', !('shell' in settings));
    await world.alice.clicks('Check again');
    if ('shell' in settings) {
      await world.alice.reads('Still NOT READ');
      workers.switchProgram('s1a', 'zpool', true);
      await world.alice.says('alert recheck s1a force:yes');
    }
    await world.alice.reads('no longer hanging');
    await world.passes(4, 2);
    expect(await world.store.incidents({ cluster: 's1', states: ['open'] })).toEqual([]);
    expect(world.logged).toEqual([]);
  },
);

test('a share that hangs and is then reported as not available calls people once', async () => {
  const world = await openFleetWorld({
    at: '2027-01-12T09:00',
    clusters: ['s1'],
    isTidy: true,
    automations: [],
    nights: 1,
    snapshots: 0,
  });
  onTestFinished(() => world.close());
  const sim = world.fleet.cluster('s1');
  sim.world.workers.proxyTimeoutMs = 0;
  await world.startBot();
  await world.passes(8, 4);

  sim.switchStorage('nas', false, 'hang');
  await world.alice.says('backup list 100');
  await world.alice.reads('Not read');
  const { messages, replies } = await world.hears(() => world.passes(14, 2));
  const calling = [...messages, ...replies].filter(({ calls }) => calls);
  expect(calling.map(({ text }) => text)).toEqual([expect.stringMatching(/NOT MONITORED: storage nas on s1a/)]);
  await world.alice.says('alert recheck s1a force:yes');
  await world.alice.reads('bring the storage back');
  expect(sim.world.workers.heldOn('s1a')).toHaveLength(1);

  sim.switchStorage('nas', true);
  await world.passes(9, 3);
  expect(await world.store.incidents({ cluster: 's1', states: ['open'] })).toEqual([]);
});

test('without SSH, a pool that stays slow calls people after 45 minutes, and one slow answer hides nothing', async () => {
  const world = await openFleetWorld({
    at: '2027-01-12T09:00',
    clusters: ['s1'],
    isTidy: true,
    automations: [],
    nights: 1,
    snapshots: 0,
    cluster: () => ({ shell: undefined }),
  });
  onTestFinished(() => world.close());
  const sim = world.fleet.cluster('s1');
  sim.nodeProgram('s1a').config!.verbs = [];
  sim.world.workers.proxyTimeoutMs = 0;
  const timeout = { kind: 'answer', status: 596, reason: 'Connection timed out', busyMs: 45_000 } as const;
  const postsIn = async (minutes: number, step: number) =>
    (await world.hears(() => world.passes(minutes, step))).messages.map(({ title, calls }) => [title, calls]);

  // The drives are checked only once they have been listed.
  sim.onRequest({ path: /disks\/list/ }, timeout);
  await world.startBot();
  await world.passes(8, 2);
  expect(sim.requests.map(({ path }) => path)).toContain('/nodes/s1a/disks/smart');

  // Pools are read every 15 minutes.
  sim.onRequest({ path: /disks\/zfs/, times: Infinity }, timeout);
  expect(await postsIn(24, 4)).toEqual([[expect.stringContaining('ZFS does NOT ANSWER'), false]]);
  expect(await postsIn(36, 6)).toEqual([[expect.stringContaining('ZFS does NOT ANSWER'), true]]);
  sim.faults.clear();
  await world.passes(9, 3);

  sim.world.node('s1a').pools = new Map([['local-zfs', 'DEGRADED']]);
  sim.onRequest({ path: /disks\/zfs/ }, timeout);
  await world.passes(15, 15);
  expect(sim.faults.isArmed(timeout)).toBe(false);
  expect(await postsIn(6, 2)).toEqual([[expect.stringContaining('DEGRADED'), true]]);
});
