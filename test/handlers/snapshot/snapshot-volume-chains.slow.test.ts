import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import { GIB } from '../../../src/core/basics/byte-units.ts';
import { endOf } from '../../support/fakes/request-end.ts';
import { addSnapshot, approved, names, openWithRollback } from './snapshot-world.ts';

/** VMs 301 and 302 have a disk of 200 GiB each, on a storage of 850 GiB with volume chains. */
function openOn(type: 'lvm' | 'nfs', settings = {}) {
  const spec = demoWorld();
  const place = { 'snapshot-as-volume-chain': '1', ...settings };
  spec.storages!.push({ id: 'san', type, content: ['images'], shared: true, total: 850 * GIB, place });
  for (const vmid of [301, 302])
    spec.guests!.push({
      vmid,
      kind: 'qemu',
      node: 'ovh1',
      name: `erp${vmid}`,
      storage: 'san',
      disk: 200,
      format: 'qcow2',
    });
  return openWithRollback({ simulator: { world: spec } });
}

test('snapshots of two VMs on thick LVM name their sum, and the danger that appears on the way stops neither', async () => {
  const world = await openOn('lvm');
  await world.oscar.says('snapshot create 301,302 before');
  await world.oscar.reads('400 GiB on san, which has 450 GiB free', 'Less than a tenth of san');
  await world.oscar.runsIt('create snapshot');
  expect((await endOf(world, 'snapshot create')).state).toBe('done');
  expect([names(world, 301), names(world, 302)]).toEqual([['before'], ['before']]);
});

test('volume chains are noticed on NFS too', async () => {
  const world = await openOn('nfs');
  addSnapshot(world, 301, 'older', 5);
  addSnapshot(world, 301, 'newer', 2);
  await world.oscar.says('snapshot list 301');
  expect(await world.oscar.reads('2 snapshots')).toContain('only to newer');
});

test('a rollback that would lose the disk to the wiper is refused, and one that fits is made', async () => {
  const world = await openOn('lvm', { saferemove: '1' });
  for (const vmid of [301, 302]) addSnapshot(world, vmid, 'before', 5);
  await world.alice.says('snapshot rollback 301 before');
  await world.alice.reads('saferemove', 'over 200 GiB', '50 GiB free');

  world.guest(302)!.snapshots = [];
  world.clock.passes(60_000);
  await approved(world, 'snapshot rollback 301 before', 'back to snapshot before');
  expect((await endOf(world, 'snapshot rollback')).state).toBe('done');
});
