import { expect, test } from 'vitest';
import { unlessFailed } from '../../../src/core/failure.ts';
import { makeLog } from '../../../src/core/log.ts';
import { withDeadline } from '../../../src/core/waiting/bystanders.ts';
import { openCluster } from './simulated-cluster.ts';

const POOLS = '/nodes/ovh1/disks/zfs';
const NAS = '/nodes/ovh1/storage/backups/content?content=backup';
const LOCAL = '/nodes/ovh1/storage/local/content';
const TIMEOUT = { kind: 'answer', status: 596, reason: 'Connection timed out' } as const;

async function openSite({ hasSsh = false } = {}) {
  const { sim, clock, connect } = await openCluster('9.2');
  const { workers } = sim.world;
  workers.proxyTimeoutMs = 0;
  const settings = new Map<string, string>();
  const store = {
    setting: async (name: string) => settings.get(name),
    saveSetting: async (name: string, value: string) => void settings.set(name, value),
  };
  const held = () => workers.heldOn('ovh1').length;
  const nodes = {
    has: () => hasSsh,
    systemFacts: async () => ({ workers: { state: 'ok', facts: { held: held() } } as const }),
  };
  const start = () => {
    const connection = connect();
    connection.gate!.attach({ store, nodes, log: makeLog('error'), isShared: false });
    return connection;
  };
  const site = {
    sim,
    held,
    bot: start(),
    zpool: (works: boolean) => workers.switchProgram('ovh1', 'zpool', works),
    reads: async (...endpoints: string[]) =>
      (await Promise.all(endpoints.map((endpoint) => site.bot.observe(endpoint)))).map(({ status }) => status),
    async restarts() {
      await site.bot.close();
      site.bot = start();
    },
    /** Returns what still hangs. */
    async passes(minutes: number) {
      clock.waited += minutes * 60_000;
      await site.bot.observe('/cluster/resources');
      return (await site.bot.gate!.review()).map(({ subject }) => subject);
    },
  };
  await site.passes(0);
  return site;
}

test('a hung zpool costs two workers at most, however many ask, over restarts and presses of the button', async () => {
  const site = await openSite();
  site.zpool(false);
  for (let round = 0; round < 3; round += 1) {
    await site.reads(POOLS, POOLS, `${POOLS}/local-zfs`, '/nodes/ovh1/disks/list');
    await site.passes(1.5);
    await site.bot.gate!.recheck('ovh1', false);
    await site.restarts();
  }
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
  expect(await site.passes(2)).toEqual([]);
  site.sim.onRequest({ path: '/nodes/ovh1/', times: 4 }, TIMEOUT);
  expect(await site.reads(POOLS, NAS)).toEqual([596, 596]);
  expect(await site.passes(2)).toEqual([]);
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
  const { sim, connect } = await openCluster('9.2');
  sim.world.workers.proxyTimeoutMs = 0;
  sim.world.workers.switchProgram('ovh1', 'zpool', false);
  for (let client = 0; client < 3; client += 1) await connect().observe(POOLS);
  const reads = ['/nodes/ovh1/replication', '/nodes/ovh1/status'].map((path) => connect().observe(path));
  expect((await Promise.all(reads)).map(({ status }) => status)).toEqual([596, 200]);
  const stop = { method: 'POST', path: '/nodes/ovh1/lxc/102/status/stop', params: {} } as const;
  await expect(connect().writer.send(stop)).rejects.toThrow('596');
  expect(sim.world.harms.take()).toMatchObject([{ kind: 'workers' }]);
});
