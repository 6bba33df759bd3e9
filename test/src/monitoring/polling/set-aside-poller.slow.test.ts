import { expect, test } from 'vitest';
import { keepConfig } from '../../../../adapters/simulator/node-program/set-aside.ts';
import { SET_ASIDE_RECORDS, setAsideKey } from '../../../../src/core/store/set-aside.ts';
import { losePve2, openPair, vm } from '../../../handlers/guest/recover/failed-node.ts';
import { setAside } from '../../../support/commands/set-aside.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';

/** The config of 101 is set aside, and a backup job that lists it runs before its restore begins. */
async function backUpWhileNumberIsFree(isNumberHeld: boolean) {
  const backupJobs = [{ id: 'hourly', storage: 'backups', schedule: '*:30', vmid: '100,101' }];
  const world = await openPair([vm(100, { node: 'pve1' }), vm(101)], {}, { replication: [], backupJobs });
  const { simulator } = world;
  await losePve2(world);
  const value = setAside({ vmid: 101, type: 'qemu', name: 'guest101', node: 'pve2', isNumberHeld });
  const record = { shelf: SET_ASIDE_RECORDS, key: setAsideKey(value), value, run: 'r-0', at: world.clock.now() - 1000 };
  await world.store.writeRecord(record, []);
  keepConfig(simulator.world, world.guest(101)!);
  await letTimePass(world, 16, 4);
  simulator.backupJobs.round();
  await letTimePass(world, 3);
  const backup = simulator.tasks.of('pve1').findLast(({ type }) => type === 'vzdump');
  expect(backup?.log.join()).toContain("unable to find VM '101'");
  const open = await world.store.incidents({ states: ['open'] });
  const failedBackups = open.filter(({ key }) => key === 'backup/hourly');
  const stillDown = open.find(({ key }) => key === 'node/pve2')?.news.at(-1)?.facts?.stillDown;
  return { world, failedBackups, stillDown };
}

test('while its number is held, a guest stays in its alert, keeps that number, and a backup that misses it calls nobody', async () => {
  const { world, failedBackups, stillDown } = await backUpWhileNumberIsFree(true);
  expect(failedBackups).toEqual([]);
  expect(stillDown).toMatchObject([{ vmid: 101 }]);
  await world.alice.says('clone 100');
  expect(await world.alice.reads('Approv', 'guest100')).toContain('to 102');
  await world.alice.says('ct create other vmid:101 template:debian-12-standard storage:local-zfs replicate:no');
  await world.alice.reads('The number 101 belongs to a guest that is being recovered');
});

test('a guest that is missing after its restore was destroyed, and fails its job', async () => {
  expect((await backUpWhileNumberIsFree(false)).failedBackups).toHaveLength(1);
});
