import { expect, test } from 'vitest';
import { lastNightOf } from '../../../adapters/simulator/cluster/demo-past.ts';
import type { StorageSpec } from '../../../adapters/simulator/cluster/types.ts';
import { SITE_WORLDS } from '../../../adapters/simulator/index.ts';
import { isError } from '../../../src/core/alerts/severity.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { letTimePass } from '../../support/fakes/small-site.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { IS_FULL_RUN } from '../../support/setup/extent.ts';

/** One host keeps its guests on each kind of storage in turn, which fills, fails and is repaired. */

const [NODE, STORAGE] = ['pve', 'local-lvm'];
const RUNNING_CONTAINERS = [100, 101, 102, 103];
const SUMMARIES = [
  'cluster status',
  'alert list',
  'system show space',
  'show 103',
  ...(IS_FULL_RUN ? ['node list', 'backup list'] : []),
];

async function openSite(type: StorageSpec['type'], ssh: boolean) {
  const spec = structuredClone(SITE_WORLDS.homelab());
  const isThin = type === 'lvmthin';
  const settings = { type, shared: type === 'nfs' || type === 'rbd', hasThinPool: isThin || undefined };
  Object.assign(spec.storages.find(({ id }) => id === STORAGE)!, settings);
  const world = await openTestWorld({
    ssh,
    watch: true,
    automations: [],
    simulator: { world: spec, speed: 0 },
    cluster: { house: {}, readonly: !ssh },
  });
  const { simulator, alice } = world;
  const { thinPools: pool, readOnlyDisks: disks } = simulator.world;
  const storage = simulator.world.state.storages.get(STORAGE)!;
  simulator.backups.addRunOfEachJob(lastNightOf(simulator.world));
  const passes = (minutes: number, step = 1) => letTimePass(world, minutes, step);
  await passes(4, 2);

  async function answerTo(command: string): Promise<string> {
    const before = alice.sees().length;
    await alice.says(command);
    await expect.poll(() => alice.sees().length).toBeGreaterThan(before);
    return alice.sees()[before]!;
  }

  return {
    world,
    isThin,
    passes,
    answerTo,
    fills: (percent: number) => simulator.fillStorage(NODE, STORAGE, Math.round(storage.total * (1 - percent / 100))),
    grows(bytes: number) {
      disks.change(storage, () => {
        storage.total += bytes;
      });
    },
    switches(isOn: boolean) {
      if (isThin) pool.setFault(NODE, isOn ? undefined : 'failed');
      else simulator.switchStorage(STORAGE, isOn);
    },
    restarts(...vmids: number[]) {
      for (const vmid of vmids) world.guest(vmid)!.startedAt = world.tasks.now();
    },
    readOnly: () => RUNNING_CONTAINERS.filter((vmid) => disks.of(world.guest(vmid)!).length > 0),
    alerts: async () =>
      (await world.store.incidents({ states: ['open'] })).filter(({ severity }) => severity !== 'notice'),
    async summariesWithTick() {
      const ticked: string[] = [];
      for (const command of SUMMARIES) if ((await answerTo(command)).startsWith('✅')) ticked.push(command);
      return ticked;
    },
  };
}
type Site = Awaited<ReturnType<typeof openSite>>;

/** Every night has its backups, and every morning its report. */
async function staysHealthy({ world, passes }: Site, days: number) {
  for (let hours = 0; hours < 24 * days; hours += 3) {
    for (const clock of [world.tasks, world.clock]) clock.passes(178 * 60_000);
    world.simulator.backupJobs.round();
    await expect.poll(() => world.simulator.tasks.of(NODE).some(({ status }) => status === 'running')).toBe(false);
    await passes(2);
  }
  expect((await world.store.incidents({})).map(({ key }) => key)).toEqual([]);
  const reports = world.alice.sees().filter((text) => text.includes('Daily report'));
  expect(reports).toEqual(Array.from({ length: days }, () => expect.stringMatching(/^✅/)));
}

async function expectNoTick(site: Site) {
  expect((await site.alerts()).some(isError)).toBe(true);
  expect(await site.summariesWithTick()).toEqual([]);
}

/** The error names exactly the containers that the simulator holds read-only. */
async function recovers(site: Site, isHarmed: boolean) {
  for (const vmids of isHarmed
    ? [
        [100, 101],
        [102, 103],
      ]
    : []) {
    const [error, ...others] = await site.alerts();
    expect([error?.news.at(-1)?.guests?.map(({ vmid }) => vmid), others]).toEqual([site.readOnly(), []]);
    await expectNoTick(site);
    site.restarts(...vmids);
    await site.passes(1);
  }
  expect([await site.alerts(), site.readOnly()]).toEqual([[], []]);
  expect(await site.answerTo('cluster status')).toMatch(/^✅/);
}

const KINDS = ['lvmthin', 'lvm', 'zfspool', 'btrfs', 'dir', 'nfs', 'rbd'] as const;
const SITES = KINDS.flatMap((type) =>
  (IS_FULL_RUN || ['lvmthin', 'lvm', 'dir'].includes(type) ? [true, false] : [false]).map((ssh) => ({ type, ssh })),
);

test.each(SITES)('no summary has a tick while guests cannot write: $type, SSH $ssh', async ({ type, ssh }) => {
  const site = await openSite(type, ssh);
  if (IS_FULL_RUN || site.isThin) await staysHealthy(site, IS_FULL_RUN ? 7 : 1);
  expect(await site.summariesWithTick()).toEqual(SUMMARIES);

  site.fills(100);
  await site.passes(2);
  const page = await site.world.alice.reads('Storage FULL');
  expect(page).toContain(type === 'lvm' ? 'keep running' : 'cannot write');
  await expectNoTick(site);
  site.grows(150 * GIB);
  await site.passes(2);
  await recovers(site, ['lvmthin', 'dir', 'nfs'].includes(type));

  site.fills(92);
  await site.passes(1);
  site.switches(false);
  // Proxmox shows the last figures of a missing storage for five minutes, and it then gets three more to come back.
  await (site.isThin ? site.passes(2) : site.passes(12, 2));
  await expectNoTick(site);
  expect((await site.alerts()).map(({ key }) => key)).toContainEqual(expect.stringMatching(/^storage\/.*local-lvm$/));
  const isOnLvm = type.startsWith('lvm');
  if (isOnLvm) expect((await site.alerts()).map(({ severity }) => severity)).toContain('critical');
  if (isOnLvm) expect(await site.answerTo('system show san')).toMatch(/STOPPED|local-lvm on pve: not available/);
  site.switches(true);
  site.fills(50);
  await site.passes(2);
  await recovers(site, isOnLvm);
});

test('whoever accepts the containers of one full pool is alerted again after the next', async () => {
  const site = await openSite('lvmthin', false);
  async function fillsAndGrows() {
    site.fills(100);
    await site.passes(2);
    expect(await site.answerTo(`storage space ${NODE} ${STORAGE}`)).toMatch(/Snapshots.*\n.*lvextend.*pct fstrim/);
    site.grows(200 * GIB);
    await site.passes(1);
  }
  await fillsAndGrows();
  const [error] = await site.alerts();
  await site.world.alice.says(`alert silence id:${error!.id} reason:"they can write"`);
  await site.world.alice.runsIt();
  await site.world.becomes('done', 'alert silence');
  await site.passes(1);
  expect(await site.answerTo('cluster status')).toMatch(/^✅/);

  await fillsAndGrows();
  expect(await site.alerts()).toMatchObject([{ id: error!.id }]);
  await expectNoTick(site);
});

test('a disk that is mounted read-only costs its container the tick, until it is writable again', async () => {
  const site = await openSite('zfspool', true);
  const { readOnlyDisks } = site.world.simulator.world;
  readOnlyDisks.remount(site.world.guest(103)!, 'rootfs', 'ro');
  await site.passes(16, 4);
  expect(await site.world.alice.reads('Containers may be READ-ONLY')).toContain('103');
  await expectNoTick(site);
  expect(await site.answerTo('show 102')).toMatch(/^✅/);

  readOnlyDisks.remount(site.world.guest(103)!, 'rootfs', 'rw');
  await site.passes(2);
  await recovers(site, false);
});

test('a disk for backups that fills and then sleeps gets one alert each time, and leaves nothing open', async () => {
  const site = await openSite('lvm', true);
  const { simulator, store } = site.world;
  simulator.fillStorage(NODE, 'usb', 0);
  await site.passes(2);
  simulator.world.drain(NODE, 'usb');
  await site.passes(2);
  simulator.switchStorage('usb', false);
  await site.passes(12, 2);
  expect(await site.alerts()).toMatchObject([{ severity: 'error' }]);
  simulator.switchStorage('usb', true);
  await site.passes(2);
  expect(await site.alerts()).toEqual([]);
  expect(new Set((await store.incidents({})).map(({ key }) => key))).toEqual(new Set(['storage/pve/usb']));
});
