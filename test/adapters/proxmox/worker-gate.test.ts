import { expect, test } from 'vitest';
import { DEFAULT_PVE } from '../../../adapters/simulator/index.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { makeLog } from '../../../src/core/log.ts';
import { withDeadline } from '../../../src/core/waiting/bystanders.ts';
import { SeededRandom } from '../../fuzz/requests/seeded-random.ts';
import { IS_FULL_RUN, SEED } from '../../support/setup/extent.ts';
import { openCluster } from './simulated-cluster.ts';

const POOLS = '/nodes/ovh1/disks/zfs';
const NAS = '/nodes/ovh1/storage/backups/content?content=backup';
/** Commands read this, and do not wait for their turn as monitoring does. */
const NAS_OF_GUEST = `${NAS}&vmid=100`;
const LOCAL = '/nodes/ovh1/storage/local/content';
const TIMEOUT = { kind: 'answer', status: 596, reason: 'Connection timed out' } as const;

/** With `overlooks`, the node program sees no waiting worker. */
async function openSite({ hasSsh = false, overlooks = false } = {}) {
  const { sim, clock, connect, measured } = await openCluster(DEFAULT_PVE);
  const { workers } = sim.world;
  workers.proxyTimeoutMs = 0;
  sim.world.node('ovh1').bootedAt = 0;
  sim.world.state.storages.get('backups')!.type = 'nfs';
  const settings = new Map<string, string>();
  const store = {
    setting: async (name: string) => settings.get(name),
    saveSetting: async (name: string, value: string) => void settings.set(name, value),
  };
  const held = () => workers.heldOn('ovh1').length;
  const nodes = {
    has: () => hasSsh,
    systemFacts: async () => ({ workers: { state: 'ok', facts: { held: overlooks ? 0 : held() } } as const }),
  };
  const start = () => {
    const connection = connect();
    connection.gate!.attach({ store, nodes, log: makeLog('error'), isShared: false });
    return connection;
  };
  const site = {
    sim,
    held,
    clock,
    measured,
    settings,
    bot: start(),
    zpool: (works: boolean) => workers.switchProgram('ovh1', 'zpool', works),
    reads: async (...endpoints: string[]) =>
      (await Promise.all(endpoints.map((endpoint) => site.bot.observe(endpoint)))).map(({ status }) => status),
    async restarts() {
      await site.bot.close();
      site.bot = start();
    },
    /** These reads time out until the faults are cleared, but keep no worker. */
    slow: (path: RegExp) => sim.onRequest({ path, times: Infinity }, { ...TIMEOUT, busyMs: 0 }),
    hangs: (path: RegExp) => sim.onRequest({ path, times: Infinity }, { ...TIMEOUT }),
    /** The gate is asked after each of these steps of minutes. Returns what still hangs. */
    async passes(...steps: number[]) {
      for (const minutes of steps) {
        clock.waited += minutes * 60_000;
        await site.bot.observe('/cluster/resources');
        await site.bot.gate!.review();
      }
      return (await site.bot.gate!.review()).map(({ subject }) => subject);
    },
  };
  await site.passes(0);
  return site;
}

test('a hung zpool costs one worker over restarts and presses of the button, and a second only by force', async () => {
  const site = await openSite();
  site.zpool(false);
  for (let round = 0; round < 3; round += 1) {
    await site.reads(POOLS, POOLS, `${POOLS}/local-zfs`, '/nodes/ovh1/disks/list');
    await site.passes(1.5);
    await site.bot.gate!.recheck('ovh1', false);
    await site.restarts();
  }
  expect(site.held()).toBe(1);
  await site.bot.gate!.recheck('ovh1', true);
  expect(site.held()).toBe(2);
  expect(await site.reads('/cluster/status', LOCAL, '/nodes/ovh2/disks/zfs')).toEqual([200, 0, 200]);
  const { missed } = await withDeadline(() => unlessFailed(() => site.bot.reader().storedBackups('ovh1', 'backups')));
  expect(missed.map(({ name }) => name)).toEqual(['storage backups because of ZFS']);
  site.zpool(true);
  expect((await site.bot.gate!.recheck('ovh1', true)).after).toEqual([]);
  expect(await site.reads(POOLS, LOCAL)).toEqual([200, 200]);
});

test('with SSH it costs one, the storages are still read, and the end of the hang is noticed', async () => {
  const site = await openSite({ hasSsh: true });
  site.zpool(false);
  await site.reads(POOLS);
  expect(await site.passes(2)).toEqual(['zfs']);
  await site.bot.gate!.recheck('ovh1', false);
  expect([site.held(), ...(await site.reads(POOLS, LOCAL, NAS))]).toEqual([1, 0, 200, 200]);
  site.zpool(true);
  expect(await site.passes(2)).toEqual([]);
});

test('one slow answer is followed by a second try, and so are two reads that a dropped line has cut off', async () => {
  const site = await openSite();
  site.sim.onRequest({ path: POOLS }, TIMEOUT);
  expect([...(await site.reads(POOLS)), ...(await site.reads(POOLS))]).toEqual([596, 0]);
  expect(await site.passes(1)).toEqual([]);
  site.sim.onRequest({ path: '/nodes/ovh1/', times: 4 }, TIMEOUT);
  expect(await site.reads(POOLS, NAS_OF_GUEST)).toEqual([596, 596]);
  expect(await site.passes(7)).toEqual([]);
});

test.each([
  { what: 'ZFS', path: /disks/, read: POOLS, other: NAS },
  { what: 'ZFS, with SSH,', path: /disks/, read: POOLS, other: NAS, hasSsh: true },
  { what: 'a NAS', path: /backups/, read: NAS, other: POOLS },
])('six slow hours of $what end by themselves, and neither they nor a hang stop other reads', async (row) => {
  const site = await openSite(row);
  for (const [begin, held, steps] of [
    [site.slow, 0, [2, 5, 11, 42, 300]],
    [site.hangs, 1, [2, 5, 11, 400, 200]],
  ] as const) {
    begin(row.path);
    expect(await site.reads(row.read, row.read, row.read)).toEqual([596, 0, 0]);
    expect(await site.passes(...steps)).toHaveLength(1);
    expect([site.held(), ...(await site.reads(row.other))]).toEqual([held, 200]);
    site.sim.faults.clear();
    expect(await site.passes(10)).toEqual([]);
  }
});

test('workers are measured only after a timeout, and less often while the hang lasts', async () => {
  const site = await openSite();
  await site.reads(POOLS, NAS);
  await site.passes(60);
  expect(site.measured).toEqual([]);
  site.zpool(false);
  await site.reads(POOLS);
  await site.passes(1, 1, 1);
  expect(site.measured.splice(0)).toHaveLength(3);
  await site.passes(800, 3, 3, 3);
  expect([site.measured.length, site.held()]).toEqual([1, 1]);
});

test('a command reads a storage as soon as its worker is free, and spends no try on a hang', async () => {
  const site = await openSite();
  const list = () => withDeadline(() => site.bot.reader().storedBackups('ovh1', 'backups'));
  site.hangs(/backups/);
  await site.reads(NAS);
  site.clock.waited += 30_000;
  await expect(list()).rejects.toThrow('does not answer');
  expect(site.held()).toBe(1);
  site.sim.faults.clear();
  site.clock.waited += 20_000;
  expect((await list()).missed).toEqual([]);
});

test('a measurement that hangs counts as a worker, and is not repeated for an hour', async () => {
  const site = await openSite();
  site.hangs(/disks|services/);
  await site.reads(POOLS);
  await site.passes(1, 7, 45);
  expect([site.measured.length, ...(await site.reads(NAS_OF_GUEST))]).toEqual([1, 0]);
  site.sim.faults.clear();
  expect(await site.passes(10)).toEqual([]);
});

test.each([
  { what: 'fails earns a hang no try', status: 500, held: 1 },
  { what: 'is refused leaves one try', status: 403, held: 2 },
])('a measurement that $what', async ({ status, held }) => {
  const site = await openSite();
  site.sim.onRequest({ path: /hosts/, times: Infinity }, { kind: 'answer', status, reason: 'no' });
  site.zpool(false);
  await site.reads(POOLS);
  await site.passes(1, 30, 400);
  expect(site.held()).toBe(held);
});

test('a node that 0.8.0 had given up is read again, once pvestatd shows that its root disk answers', async () => {
  const site = await openSite();
  const at = Math.floor(site.clock.now() / 1000);
  const read = { node: 'ovh1', subject: 'zfs', path: POOLS, query: {}, since: at - 9000, at, workers: 2 };
  site.settings.set('hung-reads/off', JSON.stringify([{ ...read, wasBusy: true, seemsSlow: false }]));
  await site.restarts();
  expect([await site.passes(1), site.measured.length]).toEqual([['zfs'], 0]);
  expect(await site.passes(6)).toEqual([]);
});

test('two real hangs behind a dropped line get no further try', async () => {
  const site = await openSite();
  site.hangs(/disks|backups/);
  site.sim.onRequest({ path: '/nodes/ovh1/version', times: 2 }, TIMEOUT);
  await site.reads(POOLS, NAS_OF_GUEST);
  await site.passes(2, 7, 400);
  expect(site.held()).toBe(2);
});

test('a line that drops during a slow spell of the NAS does not end the checks of the pools', async () => {
  const site = await openSite();
  site.slow(/backups/);
  await site.reads(NAS);
  await site.passes(7, 60);
  site.slow(/ovh1/);
  await site.reads(POOLS);
  site.sim.faults.clear();
  expect(await site.reads(POOLS)).toEqual([200]);
  expect(await site.passes(400)).toEqual([]);
});

test('a slow NAS that a command has met in the list of storages does not take the second place too', async () => {
  const site = await openSite();
  site.slow(/storage/);
  await site.reads('/nodes/ovh1/storage');
  await site.passes(7);
  expect(await site.reads(NAS, POOLS)).toEqual([0, 200]);
  site.sim.faults.clear();
  expect(await site.passes(400)).toEqual([]);
});

test('a dropped line does not explain a timeout whose worker goes on waiting', async () => {
  const site = await openSite();
  site.hangs(/disks/);
  site.sim.onRequest({ path: '/nodes/ovh1/version' }, TIMEOUT);
  await site.reads(POOLS);
  await site.passes(2);
  expect(await site.bot.gate!.review()).toMatchObject([{ workers: 1, wasCutOff: false, wasHeld: false }]);
});

test.each(Array.from({ length: IS_FULL_RUN ? 300 : 3 }, (_, n) => SEED + n))(
  'no mixture of hangs, slow spells, line drops and restarts takes the last worker (seed %i)',
  async (seed) => {
    const random = new SeededRandom(seed);
    const site = await openSite({ hasSsh: random.chance(0.25) });
    const place = () => random.pick([/disks/, /backups/, /disks|content/]);
    const events = [
      () => site.hangs(place()),
      () => site.slow(place()),
      () => site.sim.faults.clear(),
      () => site.sim.onRequest({ path: '/nodes/ovh1/version', times: 2 }, TIMEOUT),
      () => site.restarts(),
      () => site.bot.gate!.recheck('ovh1', false),
    ];
    for (let step = 0; step < 12; step += 1) {
      for (const event of events) if (random.chance(0.25)) await event();
      await site.reads(...[POOLS, NAS, NAS_OF_GUEST, LOCAL].filter(() => random.chance(0.6)));
      await site.passes(random.pick([2, 7]), random.pick([11, 30, 400]));
      expect(site.held()).toBeLessThan(3);
    }
  },
);

test.each([2, 20])('a host on which all is slow for %i minutes is read again afterwards', async (minutes) => {
  const site = await openSite();
  site.slow(/disks|content/);
  const smart = '/nodes/ovh1/disks/smart?disk=/dev/sda';
  expect(await site.reads(smart, POOLS, `${LOCAL}?content=backup`, NAS)).toEqual([596, 0, 0, 0]);
  await site.passes(minutes);
  expect(await site.reads(NAS)).toEqual([minutes === 2 ? 0 : 596]);
  await site.passes(minutes);
  site.sim.faults.clear();
  expect(await site.passes(2, 11, 2)).toEqual([]);
});

test('pools are read again after an overload that began with the NAS, and ended just after their timeout', async () => {
  const site = await openSite();
  site.slow(/disks|backups/);
  await site.reads(NAS);
  await site.passes(7);
  expect(await site.reads(POOLS)).toEqual([596]);
  site.sim.faults.clear();
  expect(await site.passes(7)).toEqual([]);
});

test('with SSH, two slow reads are not blamed for each other’s tries', async () => {
  const site = await openSite({ hasSsh: true });
  site.sim.onRequest({ path: /disks|backups/, times: Infinity }, { ...TIMEOUT });
  const { workers } = site.sim.world;
  const hold = workers.hold.bind(workers);
  let round = 0;
  workers.hold = (node, path) => {
    const began = round;
    hold(node, path, () => round > began);
  };
  await site.reads(POOLS, NAS_OF_GUEST);
  round += 1;
  expect(await site.passes(2)).toHaveLength(2);
  expect((await site.bot.gate!.review()).filter(({ wasHeld }) => wasHeld)).toEqual([]);
});

test.each([true, false])(
  'one slow answer of ZFS is not blamed for the worker that a NAS holds (SSH: %s)',
  async (hasSsh) => {
    const site = await openSite({ hasSsh });
    site.hangs(/backups/);
    await site.reads(NAS);
    await site.passes(hasSsh ? 2 : 7);
    site.sim.onRequest({ path: POOLS }, TIMEOUT);
    expect(await site.reads(POOLS)).toEqual([596]);
    expect([await site.passes(hasSsh ? 2 : 7), site.held()]).toEqual([['storage/backups'], 1]);
  },
);

test('a directory that pvestatd misses is left alone, although the node program overlooks its worker', async () => {
  const site = await openSite({ hasSsh: true, overlooks: true });
  site.sim.switchStorage('local', false, 'hang');
  await site.reads(LOCAL);
  await site.passes(2, 2);
  site.sim.world.state.storages.get('local')!.offlineSince = 0;
  await site.passes(3, 6, 400);
  expect(site.held()).toBe(1);
});

test('a storage is left alone while pvestatd misses it, and read again once that reports it', async () => {
  const site = await openSite();
  site.sim.switchStorage('backups', false, 'hang');
  await site.reads(NAS, NAS, '/nodes/ovh1/storage?content=backup');
  site.sim.world.state.storages.get('backups')!.offlineSince = 0;
  expect(await site.passes(2)).toEqual(['storage/backups']);
  await expect(site.bot.reader().storedBackups('ovh1', 'backups')).rejects.toThrow('Storage backups does not answer');
  for (const isForced of [false, true, true]) await site.bot.gate!.recheck('ovh1', isForced);
  expect([site.held(), ...(await site.reads(LOCAL))]).toEqual([1, 200]);
  site.sim.switchStorage('backups', true);
  expect(await site.passes(2)).toEqual([]);
});

test('a reboot frees the workers', async () => {
  const site = await openSite();
  site.zpool(false);
  await site.reads(POOLS);
  await site.passes(2);
  expect(await site.passes(2)).toEqual(['zfs']);
  site.sim.world.node('ovh1').bootedAt = Date.now();
  expect(await site.passes(2)).toEqual([]);
});

test('three clients that know nothing of each other take all workers, which the simulator notes', async () => {
  const { sim, connect } = await openCluster(DEFAULT_PVE);
  sim.world.workers.proxyTimeoutMs = 0;
  sim.world.workers.switchProgram('ovh1', 'zpool', false);
  for (let client = 0; client < 3; client += 1) await connect().observe(POOLS);
  const reads = ['/nodes/ovh1/replication', '/nodes/ovh1/status'].map((path) => connect().observe(path));
  expect((await Promise.all(reads)).map(({ status }) => status)).toEqual([596, 200]);
  const stop = { method: 'POST', path: '/nodes/ovh1/lxc/102/status/stop', params: {} } as const;
  await expect(connect().writer.send(stop)).rejects.toThrow('596');
  expect(sim.world.harms.take()).toMatchObject([{ kind: 'workers' }]);
});

test('in the simulator, a quick read waits for a slow one only if no other worker is free', async () => {
  const { workers } = (await openCluster(DEFAULT_PVE)).sim.world;
  const firstOn = async (node: string, held: number) => {
    for (let n = 0; n < held; n += 1) workers.hold(node, POOLS, () => false);
    await workers.serve(node, 'hosts');
    return Promise.race((['services', 'hosts'] as const).map((read) => workers.serve(node, read).then(() => read)));
  };
  expect([await firstOn('ovh1', 1), await firstOn('ovh2', 2)]).toEqual(['hosts', 'services']);
});
