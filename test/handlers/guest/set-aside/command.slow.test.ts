import { expect, test } from 'vitest';
import { keepConfig } from '../../../../adapters/simulator/node-program/set-aside.ts';
import {
  backupServerStorage,
  HOST,
  openSpareWorld,
  SPARE_HOST,
  type SpareWorld,
  siteGuest,
  THREE_NODES,
} from '../../../support/fakes/spare-world.ts';
import { IS_FULL_RUN } from '../../../support/setup/extent.ts';

const CONTAINERS = [100, 101, 102, 103, 104, 105, 106, 107, 108, 109];
const TWELVE = [...CONTAINERS, 110, 111];

const running = (world: SpareWorld, cluster: string, vmids: readonly number[]) =>
  vmids.filter((vmid) => world.guest(cluster, vmid)?.running);

/** A power cut stays on record for a day. */
const OF_POWER_CUT = ['node-crashed', 'guest-restarted'];

const openAlerts = async ({ store }: SpareWorld) =>
  (await store.incidents({ states: ['open'] }))
    .filter(({ kind }) => !OF_POWER_CUT.includes(kind))
    .map(({ cluster, kind }) => `${cluster} ${kind}`);

async function reboots(world: SpareWorld, cluster: string): Promise<void> {
  await world.dies(cluster, 1);
  await world.boots(cluster, 1);
  await world.passes(6, 3);
}

async function presses(world: SpareWorld, label: string): Promise<void> {
  const { request, text } = await world.carriesOut(await world.presses(label));
  expect(request?.state, text).toBe('done');
}

test('twelve guests go to the spare and home on three approvals, and one for their stale twins', async () => {
  const guests = [
    ...CONTAINERS.map((vmid) => siteGuest(vmid, `app${vmid}`, { protection: vmid === 102 })),
    siteGuest(110, 'frontal', { kind: 'qemu', drives: ['efi'] }),
    siteGuest(111, 'cloud', { kind: 'qemu', drives: ['cloud-init'] }),
  ];
  const world = await openSpareWorld({ sites: { prod: { ...HOST, guests } } });
  await world.dies('prod');
  await world.carriesOut('recover virt1 cluster:spare seen:"its power supply is dead"');
  expect(running(world, 'spare', TWELVE)).toEqual(TWELVE);

  await world.boots('prod', 3);
  await presses(world, 'Set aside the stale copies in prod');
  const heard = await world.hears(() => reboots(world, 'prod'));
  expect(running(world, 'prod', TWELVE)).toEqual([]);
  expect(heard.messages.map(({ text }) => text).join()).not.toMatch(/NOT back|new installation/);
  expect(await openAlerts(world)).toEqual([]);

  for (const vmid of CONTAINERS) world.writeNote('spare', vmid, 'written on the spare');
  await presses(world, 'Move 12 guests here');
  await presses(world, 'Restore and start 12 guests there');
  await reboots(world, 'spare');

  expect([running(world, 'prod', TWELVE), running(world, 'spare', TWELVE)]).toEqual([TWELVE, []]);
  expect(new Set(CONTAINERS.map((vmid) => world.readNote('prod', vmid)))).toEqual(new Set(['written on the spare']));
  expect(Number(world.guest('prod', 101)?.config.onboot)).toBe(1);
  expect(world.prod.disks.on('virt1', 101)).toHaveLength(2);
  expect(await world.store.requests({ limit: 20 })).toHaveLength(4);
  expect(await openAlerts(world)).toEqual(['prod old-disks-kept']);
}, 400_000);

test('a planned switch begins at migrate, and its guest keeps its number and raises no alert at home', async () => {
  const backupJobs = [{ id: 'nightly', storage: 'pbs', schedule: '09:30', vmid: '100,101,102' }];
  const world = await openSpareWorld({ sites: { prod: { ...HOST, backupJobs } } });

  expect((await world.types('shutdown 101 backup:yes')).text).toContain('add aside:yes');
  expect((await world.types('migrate wiki spare')).text).toContain('backup:yes aside:yes');
  const plan = await world.presses('Back up and set aside');
  expect(plan.request?.plan.guests?.[0]?.actions.map(({ action }) => action)).toEqual(
    expect.arrayContaining(['ct.shutdown', 'ct.restore']),
  );
  expect((await world.carriesOut(plan)).text).toContain('restore vmid:101 overwrite:yes start:yes cluster:spare');
  await presses(world, 'Restore and start 101 there');
  await world.until('09:45', 5);

  expect(world.readNote('spare', 101)).toBe('morning');
  expect((await openAlerts(world)).filter((alert) => alert.startsWith('prod'))).toEqual([]);
  const { text } = await world.types('ct create hostname:other vmid:101 cluster:prod');
  expect(text).toMatch(/number 101 belongs to a guest that .* was set aside/);
});

test('a move that the spare could not take shuts nothing down, and an expired button names its command', async () => {
  const net0 = 'name=eth0,bridge=vmbr1,hwaddr=BC:24:11:99:99:99,type=veth';
  const guests = [siteGuest(100, 'dns', { config: { net0 } }), siteGuest(101, 'wiki')];
  const world = await openSpareWorld({ sites: { prod: { ...HOST, guests, job: false } } });

  const refused = await world.types('shutdown 100 backup:yes aside:yes');
  expect([refused.request, refused.text]).toEqual([undefined, expect.stringContaining('virt2 has no bridge vmbr1')]);

  await world.carriesOut('shutdown 101 backup:yes aside:yes');
  await world.passes(70, 35);
  const { text } = await world.presses('Restore and start 101 there');
  const [line = ''] = /restore vmid:101 .*cluster:spare/.exec(text) ?? [];
  await world.carriesOut(line);
  expect(running(world, 'spare', [101])).toEqual([101]);
});

test('guests whose config changes on the way are set aside by a second button, and no stale twin is backed up', async () => {
  const world = await openSpareWorld({ pve: '9.3' });
  delete world.guest('prod', 100)!.config.meta;
  await world.asRoot('prod', 'PUT', '/nodes/virt1/qemu/102/config', { cores: 7 });

  const { request, text } = await world.carriesOut('shutdown 100,101,102 backup:yes aside:yes cluster:prod');
  expect(request?.state, text).toBe('done');
  expect([100, 101, 102].map((vmid) => world.guest('prod', vmid)?.config.onboot)).toEqual([0, undefined, 0]);
  await presses(world, 'Restore and start 3 guests there');
  await world.passes(2);
  expect((await world.types('backup run 100 cluster:prod')).text).toContain('would pass for the newest');
  await presses(world, 'Finish setting aside');

  expect([...world.prod.world.state.guests.keys()]).toEqual([]);
  expect(running(world, 'spare', [100, 101, 102])).toEqual([100, 101, 102]);
  expect([world.readNote('spare', 100), world.guest('spare', 100)?.config.onboot]).toEqual(['morning', 1]);
});

test('a spare with a namespace of its own gets root’s line, and without the node program root sets aside', async () => {
  const spare = { ...SPARE_HOST, backups: [backupServerStorage('pbs', { namespace: 'spare' })] };
  const apart = await openSpareWorld({ sites: { spare } });
  expect((await apart.types('shutdown 101 backup:yes aside:yes')).text).toContain('pvesm add pbs pbs-prod');

  const world = await openSpareWorld();
  const config = world.prod.nodeProgram('virt1').config!;
  config.verbs = config.verbs.filter((verb) => verb !== 'guest.adopt');
  const { text } = await world.carriesOut('shutdown 100,101 backup:yes aside:yes');
  expect(text).toContain('for g in virt1/lxc/101; do');
  expect(running(world, 'prod', [100, 101])).toEqual([]);
  expect(Number(world.guest('prod', 101)?.config.onboot)).toBe(0);
  await presses(world, 'Restore and start 2 guests there');
  expect(Number(world.guest('spare', 101)?.config.onboot)).toBe(1);
});

test('a host whose configs root has set aside is not told to restore the guests that run on the spare', async () => {
  const world = await openSpareWorld();
  await world.dies('prod');
  for (const vmid of [100, 101, 102]) {
    await world.restoresInProxmox('spare', vmid);
    keepConfig(world.prod.world, world.guest('prod', vmid)!);
  }
  await world.passes(1, 0.5);

  const { messages, replies } = await world.hears(() => world.boots('prod', 1).then(() => world.passes(8, 2)));

  expect([...messages, ...replies].map(({ text }) => text).join()).not.toMatch(/NOT back|new installation|All back/);
  expect(await openAlerts(world)).toEqual([]);
});

test('a guest under HA is disabled there before it leaves, and its number is free once its disk is deleted', async () => {
  const world = await openSpareWorld({ sites: { prod: { ...THREE_NODES, ha: [{ sid: 'ct:101' }] } } });

  const { request, text } = await world.carriesOut('shutdown 101 backup:yes aside:yes');
  expect(request?.state, text).toBe('done');
  await world.passes(6, 2);
  expect([world.guest('prod', 101), await openAlerts(world)]).toEqual([undefined, []]);

  const removal = await world.carriesOut('disk remove 101 volume:subvol-101-disk-0 cluster:prod');
  expect(removal.request?.state, removal.text).toBe('done');
  await world.passes(6, 3);
  expect((await world.types('ct create hostname:other vmid:101 cluster:prod')).text).not.toContain('set aside');
});

/** The bot dies right before it would write a row of the journal, once for each such row that `isChosen`. */
async function carriesOutDespiteKills(world: SpareWorld, label: string, isChosen: (count: number) => boolean) {
  const seen = new Set<string>();
  let isDead = false;
  let kills = 0;
  const arm = ({ bot, store }: Pick<SpareWorld, 'bot' | 'store'>) => {
    const writeStep = store.writeStep.bind(store);
    store.writeStep = async (row, audit) => {
      const moment = `${row.name} ${row.state}`;
      isDead ||= !seen.has(moment) && isChosen(seen.add(moment).size);
      if (!isDead) return writeStep(row, audit);
      void bot.runner.stop();
      throw new Error('the bot is dead');
    };
  };
  const plan = await world.presses(label);
  arm(world);
  await world.approves(plan);
  const stateLater = async () => {
    await world.passes(0.25, 0.25);
    if (isDead) {
      await world.stopBot();
      isDead = false;
      kills += 1;
      await world.startBot(arm);
    }
    expect(running(world, 'prod', [101]).length + running(world, 'spare', [101]).length).toBeLessThan(2);
    return (await world.store.request(plan.request!.id))?.state;
  };
  await expect.poll(stateLater, { interval: 20, timeout: 300_000 }).not.toMatch(/approved|running|undoing/);
  await world.bot.runner.settled();
  await world.bot.outbox.settled();
  const { state, note } = (await world.store.request(plan.request!.id))!;
  expect(state, note).toBe('done');
  isChosen = () => false;
  return kills;
}

test('a bot that is killed at each step of the way home loses nothing, and runs nothing twice', async () => {
  const world = await openSpareWorld();
  await world.dies('prod');
  await world.restoresInProxmox('spare', 101);
  await world.passes(1, 0.5);
  await world.boots('prod', 1.5);
  await presses(world, 'Set aside the stale copies in prod');
  world.writeNote('spare', 101, 'written on the spare');

  // A step has two or three rows, so every third row meets each kind.
  const isChosen = (count: number) => IS_FULL_RUN || count % 3 === 0;
  for (const label of ['Move 101 here', 'Restore and start 101 there'])
    expect(await carriesOutDespiteKills(world, label, isChosen)).toBeGreaterThan(1);

  expect([running(world, 'prod', [101]), world.guest('spare', 101)]).toEqual([[101], undefined]);
  expect(world.readNote('prod', 101)).toBe('written on the spare');
  expect(world.spare.disks.on('virt2', 101)).toHaveLength(1);
}, 400_000);

test('a move keeps its approval while the older copy makes way', async () => {
  const world = await openSpareWorld();
  const { volid } = world.fleet.cluster('spare').backups.of(101).at(-1)!;
  const restore = { vmid: 101, restore: 1, ostemplate: volid, storage: 'local-zfs' };
  await world.asRoot('spare', 'POST', '/nodes/virt2/lxc', restore);
  await world.passes(2);

  const move = await world.types('shutdown 101 backup:yes aside:yes cluster:prod');
  await presses(world, 'Set the older copies aside first');
  await world.carriesOut(move);
  await presses(world, 'Overwrite 101 there');

  expect(world.readNote('spare', 101)).toBe('morning');
  expect(await world.store.requests({ limit: 20 })).toHaveLength(3);
});
