import { expect, test } from 'vitest';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { agree } from './overwrite-world.ts';

test('a disk with backup=0 outlives a failed overwrite, and the VM starts only with it', async () => {
  const world = await openTestWorld();
  const { simulator } = world;
  const vm = world.guest(200)!;
  delete vm.config.protection;
  simulator.backups.add(200, { storage: 'backups' });
  const system = simulator.world.volumeOn(vm.node, String(vm.config.scsi0).split(',')[0]!)!;
  const data = { ...system, volid: `${system.storage}:vm-200-disk-7`, used: GIB };
  simulator.world.volumes.push(data);
  const line = `${data.volid},backup=0,serial=data,size=8G`;
  vm.config.scsi1 = line;

  simulator.onTask({ type: 'qmrestore' }, { fail: 'restore failed: broken pipe', stage: 'unpacking' });
  await world.alice.says('vm restore 200 overwrite:yes');
  await world.alice.reads(`The data on scsi1 (${data.volid})`, 'its snapshots are deleted');
  await world.alice.confirms('200');
  await world.oscar.clicks('Approve');
  await world.becomes('failed', 'vm restore');
  await world.alice.reads('The guest has no disks', 'the next overwrite attaches it again');
  expect(world.guest(200)!.config.scsi1).toBeUndefined();

  // The retry is from a backup that is older than the disk. Proxmox then refuses to attach it.
  simulator.onTask({ type: 'qmconfig' }, { fail: 'storage is not online' });
  await world.alice.says('vm restore 200 overwrite:yes start:yes');
  await world.alice.reads('Attached again as before: scsi1', '[Approve]');
  await world.alice.confirms('200');
  await world.oscar.clicks('Approve');
  const card = await world.alice.reads('Restored, but NOT started', `qm set 200 --scsi1 '${line}'`);
  expect(card).not.toContain('[Start 200]');
  expect(world.guest(200)!.running).toBe(false);

  world.guest(200)!.config.scsi1 = line;
  await world.alice.says('vm restore 200 overwrite:yes start:yes');
  await agree(world, 'vm restore');
  expect(world.guest(200)).toMatchObject({ running: true, config: { scsi1: line } });
  expect(simulator.world.volumes).toContain(data);
});
