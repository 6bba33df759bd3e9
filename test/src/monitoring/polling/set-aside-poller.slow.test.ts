import { expect, test } from 'vitest';
import { keepConfig } from '../../../../adapters/simulator/node-program/set-aside.ts';
import { HOUR, toSeconds } from '../../../../src/core/basics/time-units.ts';
import { SET_ASIDE_RECORDS, setAsideKey } from '../../../../src/core/store/set-aside.ts';
import { endOfRun, losePve2, openPair, SAW, vm } from '../../../handlers/guest/recover/failed-node.ts';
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

test.each([
  ['recover has restored it', `recover pve2 ${SAW}`, false],
  ['root has set its config aside for a restore', 'restore 101,102 overwrite:yes start:yes', true],
])(
  'the node’s alert says how far each guest went back, and that its disks are kept, if %s',
  async (_, line, byRoot) => {
    const world = await openPair([vm(101), vm(102)], {}, { replication: [] });
    const now = Math.floor(toSeconds(world.clock.now()));
    world.simulator.backups.add(101, { storage: 'backups', at: now - 5 * HOUR });
    world.simulator.backups.add(102, { storage: 'backups', at: now - 20 * HOUR });
    await losePve2(world);
    if (byRoot) for (const vmid of [101, 102]) keepConfig(world.simulator.world, world.guest(vmid)!);
    await world.oscar.says(line);
    await world.nina.clicks('Approve');
    expect(await endOfRun(world)).toBe('done');
    await letTimePass(world, 2);

    const card = await world.oscar.reads('UNREACHABLE: pve2', '102 guest102 was started on');
    expect(card).toMatch(/101 guest101 was started on pve1 from its backup of .*: lost up to 5 h/);
    expect(card).toMatch(/102 guest102 was started on pve1 from its backup of \w+ .*: lost up to 20 h/);
    expect(card).toContain('The old disks of 101 guest101, 102 guest102 are kept on pve2');
  },
);
