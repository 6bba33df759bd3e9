import { mkdirSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** CT 115 is stopped, and the Backup Server needs ten minutes to verify its last backup. */
async function destroyingWhileVerified(): Promise<World> {
  const world = await openTestWorld({ simulator: { pbs: true } });
  const { backups, world: cluster } = world.simulator;
  Object.assign(cluster.state.storages.get('pbs')!, { verifiesNewFor: 10 * MINUTE });
  cluster.state.backupJobs.clear();
  backups.add(115, { storage: 'pbs' });
  await world.alice.says('destroy 115 backup:yes');
  await world.alice.reads('that nobody has read', 'first unpacked');
  await world.alice.confirms('115');
  await world.oscar.clicks('Approve', 'DESTROY CT 115');
  await world.alice.reads('is not protected yet');
  expect(world.guest(115)).toBeDefined();
  return world;
}

const lastBackup = (world: World) => world.simulator.backups.of(115).at(-1)!;

function passes(world: World, seconds: number): void {
  world.tasks.passes(toMs(seconds));
  world.clock.passes(toMs(seconds));
}

test('a destroy waits until its last backup is verified and protected, also over a restart', async () => {
  const world = await destroyingWhileVerified();
  await world.restart(() => passes(world, 2 * MINUTE));
  passes(world, 9 * MINUTE);
  await expect.poll(() => lastBackup(world).protected).toBe(true);
  passes(world, MINUTE);
  await world.becomes('done', 'ct destroy');
  await world.alice.reads('is destroyed', `Its last backup is ${lastBackup(world).volid}`);
  expect(world.guest(115)).toBeUndefined();
});

test('the button on the result brings the guest back, with its pool', async () => {
  const world = await destroyingWhileVerified();
  const { node, config } = world.guest(115)!;
  passes(world, 11 * MINUTE);
  await expect.poll(() => lastBackup(world).protected).toBe(true);
  passes(world, MINUTE);
  await world.becomes('done', 'ct destroy');
  const line = `ct restore vmid:115 from:${lastBackup(world).volid} overwrite:yes`;
  await world.alice.reads('To bring it back', line);
  await world.alice.clicks('Restore its last backup');
  await world.alice.reads(`restore CT 115 ${config['hostname']} on ${node}, with its old number`, 'joins its pool');
});

test('a destroy that waits for the verification holds up no backup of its node', async () => {
  const world = await destroyingWhileVerified();
  const { node } = world.guest(115)!;
  const neighbour = [...world.simulator.world.state.guests.values()].find(
    (one) => one.node === node && one.vmid !== 115,
  )!;
  await world.oscar.says(`backup run ${neighbour.vmid} storage:backups`);
  await world.oscar.runsIt(`${neighbour.vmid}`);
  await world.becomes('done', 'backup run');
  expect(world.guest(115)).toBeDefined();
});

test('a guest stays if its last backup fails its verification', async () => {
  const world = await destroyingWhileVerified();
  world.simulator.backups.damage(lastBackup(world).volid);
  passes(world, 11 * MINUTE);
  await world.becomes('failed', 'ct destroy');
  await world.alice.reads('not done', 'has FAILED its verification');
  expect(world.guest(115)).toBeDefined();
});

test('a container stays if its .pxarexclude keeps data out of the last backup', async () => {
  const { alice, simulator } = await openTestWorld({ ssh: true, simulator: { pbs: true } });
  simulator.world.state.backupJobs.clear();
  simulator.backups.add(115, { storage: 'pbs' });
  const srv = `${simulator.files(115)}/srv`;
  mkdirSync(`${srv}/photos`, { recursive: true });
  writeFileSync(`${srv}/photos/a.jpg`, 'the only copy');
  writeFileSync(`${srv}/.pxarexclude`, '/photos\n');
  await alice.says('destroy 115 backup:yes');
  await alice.reads('was not destroyed', 'keeps /srv/photos out of the last backup');
});

test('without a node account, the plan says that a deep .pxarexclude may be missed', async () => {
  const { alice, simulator } = await openTestWorld({ simulator: { pbs: true } });
  simulator.world.state.backupJobs.clear();
  simulator.backups.add(115, { storage: 'pbs' });
  await alice.says('destroy 115 backup:yes');
  await alice.reads('The last backup may lack', 'deeper than the upper 600 folders');
});
