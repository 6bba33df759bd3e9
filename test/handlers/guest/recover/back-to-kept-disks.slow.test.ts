import { expect, test } from 'vitest';
import type { WorldSpec } from '../../../../adapters/simulator/cluster/types.ts';
import { keepConfig } from '../../../../adapters/simulator/node-program/set-aside.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { behaveAsReleased } from '../../../support/released-program.ts';
import { endOfRun, losePve2, openPair, runningOn, vm } from './failed-node.ts';

const GUESTS = [vm(101, { kind: 'lxc', config: { unprivileged: 1 } }), vm(102)];

function diskInUse(world: World, vmid: number) {
  const { config, node } = world.guest(vmid)!;
  return world.simulator.world.volumeOn(node, String(config['rootfs'] ?? config['scsi0']).split(',')[0]!)!;
}

async function run(world: World, line: string): Promise<void> {
  await world.oscar.says(line);
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
  await letTimePass(world, 1);
}

const keptAlerts = async (world: World) =>
  (await world.store.incidents({ states: ['open'] })).flatMap(({ kind, key }) =>
    kind === 'old-disks-kept' ? key : [],
  );

/** pve2 fails, root sets its configs aside, and one request restores both guests on pve1. Returns their old disks. */
async function restoreWithoutPve2(replication: WorldSpec['replication'] = []) {
  const world = await openPair(GUESTS, {}, { replication });
  const cluster = world.simulator.world;
  cluster.state.firewalls.set(101, 'rules of the backup');
  for (const { vmid } of GUESTS) world.simulator.backups.add(vmid, { storage: 'backups' });
  cluster.state.firewalls.set(101, 'newest rules');
  world.guest(101)!.config['memory'] = 3072;
  const old = GUESTS.map(({ vmid }) => diskInUse(world, vmid));
  await losePve2(world);
  for (const { vmid } of GUESTS) keepConfig(cluster, world.guest(vmid)!);
  await run(world, 'restore 101,102 overwrite:yes start:yes');
  expect(runningOn(world, 'pve1')).toEqual([101, 102]);
  expect(await keptAlerts(world), 'nothing is left to do before the node is back').toEqual([]);
  return { world, cluster, old };
}

async function returnPve2(world: World): Promise<void> {
  await world.simulator.plug('pve2');
  await letTimePass(world, 4);
}

test('restored guests move home beside their old disks, go back to them and forth again, and no disk is lost', async () => {
  const { world, cluster, old } = await restoreWithoutPve2();
  const restored = GUESTS.map(({ vmid }) => diskInUse(world, vmid));
  await returnPve2(world);
  await world.oscar.reads('pve2 keeps the old disks of 101', `pvesm free ${old[1]!.volid}`);
  await world.oscar.says('storage space node:pve2 storage:local-zfs');
  expect(await world.oscar.reads('Old disks of 101', 'Could go')).not.toContain('pvesm free');

  await run(world, 'recover 101 target:pve2');
  expect(world.guest(101)).toMatchObject({ node: 'pve2', running: true, config: { memory: 3072 } });
  expect([diskInUse(world, 101), cluster.state.firewalls.get(101)]).toEqual([old[0], 'newest rules']);
  expect((await keptAlerts(world)).sort()).toEqual(['kept-disks/pve1', 'kept-disks/pve2']);

  await run(world, 'node return pve2');
  expect(runningOn(world, 'pve2').sort()).toEqual([101, 102]);
  expect(diskInUse(world, 102)).toBe(restored[1]);
  await run(world, 'recover 102 target:pve2');
  expect(diskInUse(world, 102)).toBe(old[1]);
  await run(world, 'recover 102 target:pve2');
  expect(diskInUse(world, 102)).toBe(restored[1]);
  expect(cluster.volumes).toEqual(expect.arrayContaining([...old, ...restored]));

  await world.oscar.says('node return pve1');
  await world.oscar.reads('pve1 is not in maintenance, and has no guests to return');
  for (const { volid, node } of [restored[0]!, old[1]!]) cluster.dropVolume(volid, node);
  await letTimePass(world, 6);
  expect(await keptAlerts(world)).toEqual([]);
});

test('on a node that came back empty, the disks that move home are not taken for the old ones', async () => {
  const { world, cluster, old } = await restoreWithoutPve2();
  for (const { volid, node } of old) cluster.dropVolume(volid, node);
  await returnPve2(world);
  await world.oscar.says('recover 101 target:pve2');
  await world.oscar.reads('did not go back to its kept disks', 'no longer has all of its old disks');
  await run(world, 'node return pve2');
  expect(GUESTS.map(({ vmid }) => diskInUse(world, vmid).volid)).toEqual(old.map(({ volid }) => volid));
  expect(await keptAlerts(world)).toEqual([]);
  expect(await world.store.keptRecords('set-aside')).toEqual([]);
});

test('a restored guest whose replication leads to its old disks stays, and its job stays disabled', async () => {
  const { world, cluster, old } = await restoreWithoutPve2([{ id: '102-0', target: 'pve1' }]);
  await returnPve2(world);
  await run(world, 'node return pve2');
  await world.oscar.reads('only PARTLY back to normal', 'a move would run replication 102-0 over its old disks');
  expect([runningOn(world, 'pve1'), runningOn(world, 'pve2')]).toEqual([[102], [101]]);
  expect(cluster.state.jobs.get('102-0')).toMatchObject({ disable: expect.anything() });
  expect(cluster.volumes).toEqual(expect.arrayContaining(old));
});

test('a guest is started again where it was if the node refuses the swap', async () => {
  const { world } = await restoreWithoutPve2();
  await returnPve2(world);
  const restored = diskInUse(world, 102);
  await world.oscar.says('recover 102 target:pve2');
  await world.oscar.reads('from its kept disks', 'Approve');
  world.simulator.onSsh(
    { verb: 'guest.return', mode: 'run' },
    { kind: 'fail', failure: { kind: 'conflict', what: 'nothing was done', why: 'it is busy', next: 'wait' } },
  );
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('failed');
  expect(world.guest(102)).toMatchObject({ node: 'pve1', running: true });
  expect(diskInUse(world, 102)).toBe(restored);
  expect((await world.store.keptRecords('set-aside')).map(({ value }) => value)).toMatchObject([
    { node: 'pve2' },
    { node: 'pve2' },
  ]);
});

test.each([
  ['whose number is free', undefined],
  ['of which a killed restore has left only its lock', { lock: 'create', config: {} }],
])('a guest %s is put back on its node', async (_, leftover) => {
  const { world, cluster, old } = await restoreWithoutPve2();
  await returnPve2(world);
  if (leftover) Object.assign(world.guest(102)!, leftover, { running: false });
  else cluster.state.guests.delete(102);
  await run(world, 'recover 102 target:pve2');
  await world.oscar.reads('is back on pve2, and NOT started yet', 'Start 102');
  expect(diskInUse(world, 102)).toBe(old[1]);
});

test('disks whose config root has set aside are not offered for deletion, though the bot has no record of them', async () => {
  const world = await openPair(GUESTS, {}, { replication: [] });
  for (const { vmid } of GUESTS) keepConfig(world.simulator.world, world.guest(vmid)!);
  await world.oscar.says('storage space node:pve2 storage:local-zfs');
  const card = await world.oscar.reads('the kept config 101.conf.kept-1', 'the kept config 102.conf.kept-1');
  expect(card).not.toContain('pvesm free');
});

test('going back counts as a shutdown and a restore, and is refused under HA and by a program that is too old', async () => {
  const { world, cluster } = await restoreWithoutPve2();
  await returnPve2(world);
  const update = behaveAsReleased(world.simulator.nodeProgram('pve1'));
  await world.oscar.says('recover 102 target:pve2');
  await world.oscar.reads('too old for this', 'bascule node update');
  update();
  cluster.state.ha.resources.set('ct:101', { sid: 'ct:101', type: 'ct', state: 'started' });
  await world.oscar.says('recover 101 target:pve2');
  await world.oscar.reads('CT 101 guest101 did not go back', 'take it out of HA first');

  await world.oscar.says('recover 102 target:pve2');
  await world.nina.reads('start VM 102 guest102 on pve2 from its kept disks');
  const judged = JSON.stringify((await world.request()).plan.guests?.map(({ actions }) => actions));
  for (const action of ['vm.shutdown', 'vm.restore']) expect(judged).toContain(action);
  expect(judged).not.toContain('destroy');
});

test('under HA, the way that the refusal names leads back to the old disks', async () => {
  const { world, cluster, old } = await restoreWithoutPve2();
  await returnPve2(world);
  cluster.state.ha.resources.set('vm:102', { sid: 'vm:102', type: 'vm', state: 'started' });
  await world.oscar.says('recover 102 target:pve2');
  const [advised = ''] = /ha remove \S+/.exec(await world.oscar.reads('VM 102 guest102 did not go back')) ?? [];
  await run(world, advised);
  await run(world, 'recover 102 target:pve2');
  expect(diskInUse(world, 102)).toBe(old[1]);
});
