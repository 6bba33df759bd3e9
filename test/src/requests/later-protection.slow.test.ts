import { expect, test, vi } from 'vitest';
import { HOUR, MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { overwrite } from '../../handlers/guest/restore/overwrite-world.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** The Backup Server has Verify New Snapshots, and needs so many seconds for each. */
async function openVerifyingSite(seconds: number, vmids: readonly number[]): Promise<World> {
  const world = await openTestWorld({ watch: true, simulator: { pbs: true } });
  const { backups, world: cluster } = world.simulator;
  Object.assign(cluster.state.storages.get('pbs')!, { verifiesNewFor: seconds, keep: 'keep-last=1' });
  for (const job of cluster.state.backupJobs.values()) job.storage = 'pbs';
  for (const vmid of vmids) {
    backups.add(vmid).verification = { state: 'ok', upid: 'UPID:pbs:1:1:1:67000000:verify:main:root@pam:' };
    delete world.guest(vmid)!.config.protection;
  }
  return world;
}

const newestOf = (world: World, vmid: number) => world.simulator.backups.of(vmid).at(-1)!;

function passes(world: World, seconds: number): void {
  world.tasks.passes(toMs(seconds));
  world.clock.passes(toMs(seconds));
}

async function alertsAbout(world: World, kind: RegExp) {
  const open = await world.store.incidents({ cluster: 'off', states: ['open'] });
  return open.filter((alert) => kind.test(alert.kind));
}

test('no guest waits for a verification, nobody is called, and the protection follows after a restart', async () => {
  const world = await openVerifyingSite(10 * MINUTE, [110, 200]);
  await world.polls();
  await world.oscar.says('backup run 110 storage:pbs');
  await world.oscar.runsIt('110 ');
  await world.becomes('done', 'backup run');
  expect(await world.oscar.reads('is backed up to pbs')).not.toMatch(/protect/i);

  await overwrite(world, 200);
  await world.alice.reads('Restored: 200', 'runs', 'not protected yet');
  expect(newestOf(world, 200).protected).toBeUndefined();
  await world.polls();
  await world.polls();
  expect(await alertsAbout(world, /^backup-(failed|succeeded)/)).toEqual([]);

  await world.restart(() => passes(world, 11 * MINUTE));
  await world.alice.reads('Restored: 200', 'kept until you remove its protection');
  expect([200, 110].map((vmid) => newestOf(world, vmid).protected)).toEqual([true, undefined]);
});

test('an alert opens for a safety backup that is late, damaged or gone, and ends with its protection', async () => {
  const world = await openVerifyingSite(7 * HOUR, [110, 115, 200]);
  for (const vmid of [110, 115, 200]) await overwrite(world, vmid);
  world.simulator.world.dropVolume(newestOf(world, 115).volid);
  world.simulator.backups.damage(newestOf(world, 110).volid);
  passes(world, MINUTE);
  await world.alice.reads('Safety backup GONE: 115');
  await world.alice.reads('Restored: 115', 'which is GONE');
  expect(await alertsAbout(world, /^safety-backup/)).toHaveLength(1);

  passes(world, 6 * HOUR);
  await world.alice.reads('Safety backup NOT protected: 200');
  passes(world, HOUR);
  await world.alice.reads('Safety backup DAMAGED: 110');
  await world.alice.reads('the safety backup of 200', 'is protected');

  passes(world, 25 * HOUR);
  await vi.waitFor(async () => expect(await alertsAbout(world, /^safety-backup/)).toEqual([]));
});
