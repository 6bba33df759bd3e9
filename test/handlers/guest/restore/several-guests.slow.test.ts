import { expect, test } from 'vitest';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { endOfRun, openPair, runningOn, vm } from '../recover/failed-node.ts';

const GUESTS = [vm(101, { kind: 'lxc', config: { unprivileged: 1 } }), vm(102), vm(103), vm(104)];

/** Only 104 still exists. The others are left in their backups. */
async function openEmptiedSite() {
  const world = await openPair(GUESTS, {}, { replication: [] });
  const cluster = world.simulator.world;
  const backups = GUESTS.map(({ vmid }) => world.simulator.backups.add(vmid, { storage: 'backups' }));
  for (const vmid of [101, 102, 103]) cluster.state.guests.delete(vmid);
  for (const { volid, vmid, content } of [...cluster.volumes])
    if (vmid && vmid < 104 && content !== 'backup') cluster.dropVolume(volid);
  return { world, cluster, backups };
}

test('one approval restores guests of both kinds whose numbers are free, and after a failure one button asks for the rest', async () => {
  const { world, backups } = await openEmptiedSite();
  await world.oscar.says('restore 101,guest102,103 node:pve1 overwrite:yes start:yes');
  await world.nina.reads('restore 3 guests on pve1');
  backups[1]!.damage = [{ chunk: 'lost' }];
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('failed');
  expect(runningOn(world, 'pve1')).toEqual([101]);
  await world.oscar.clicks('Go on with the rest');
  await world.nina.clicks('Approve', 'restore VM 103');
  expect(await endOfRun(world)).toBe('done');
  expect(runningOn(world, 'pve1')).toEqual([101, 103]);
});

test('a list overwrites no guest, makes no copies, and must fit as a whole', async () => {
  const { world, cluster, backups } = await openEmptiedSite();
  await world.oscar.says('restore 103,104 overwrite:yes');
  await world.oscar.reads('104 guest104: A list takes only guests whose numbers are free');
  await world.oscar.says('restore 102,103');
  await world.oscar.reads('makes no copies', 'add overwrite:yes');

  const storage = cluster.state.storages.get('local-zfs')!;
  for (const backup of backups) backup.size = 10 * GIB;
  cluster.fill('pve1', 'local-zfs', storage.total * 0.05 + 15 * GIB);
  await world.oscar.says('restore 102,103 node:pve1 overwrite:yes');
  await world.oscar.reads('1 of 2 guests would be refused', '103 guest103: Together the guests need at least 20 GiB');
  expect(world.writes()).toEqual([]);
});
