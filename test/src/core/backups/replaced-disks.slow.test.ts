import { expect, test } from 'vitest';
import { MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import { agree, overwrite } from '../../../handlers/guest/restore/overwrite-world.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

function passes(world: World, seconds: number): void {
  world.tasks.passes(toMs(seconds));
  world.clock.passes(toMs(seconds));
}

async function replicateAll(world: World): Promise<void> {
  world.simulator.replicationRound();
  const states = () =>
    [...world.simulator.world.nodes.values()].flatMap(({ replication }) => [...replication.values()]);
  await world.slack.waitFor(() => states().every(({ runningSince }) => !runningSince), 'the end of all replications');
}

async function openAndOverwrite(vmid: number): Promise<World> {
  const world = await openTestWorld({ ssh: true, simulator: { speed: 1000 } });
  await replicateAll(world);
  passes(world, 2);
  delete world.guest(vmid)!.config.protection;
  world.simulator.backups.add(vmid, { storage: 'backups' });
  await overwrite(world, vmid);
  return world;
}

test('no card calls the replica of an overwritten container current before its new disks are sent', async () => {
  const world = await openAndOverwrite(104);
  await world.alice.reads('Restored: 104', 'no replica until');
  for (const [line, ...words] of [
    ['replication list', 'NOT OK', 'not copied since its restore'],
    ['show 104', 'Replication', '104-0 to ovh1', ', not copied since its restore'],
    ['status', '104-0 not copied since its restore'],
    ['replication missing', 'not copied yet'],
  ] as const) {
    await world.vera.says(line);
    await world.vera.reads(...words);
  }

  passes(world, 16 * MINUTE);
  await replicateAll(world);
  await world.vera.says('replication list 104');
  expect(await world.vera.reads('1 replication job OK')).not.toContain('since its restore');
});

test('the alert about the replication of an overwritten VM dates no copy, and ends when the copy is renewed', async () => {
  const world = await openTestWorld({ ssh: true, watch: true, simulator: { speed: 1000 } });
  await world.alice.says('replication add 200 ovh1');
  await agree(world, 'replication add');
  await replicateAll(world);
  await world.bot.poller.poll('off');
  passes(world, 2);
  world.simulator.backups.add(200, { storage: 'backups' });
  await overwrite(world, 200);

  for (let round = 0; round < 2; round++) {
    passes(world, 16 * MINUTE);
    await replicateAll(world);
    await world.bot.poller.poll('off');
  }
  const alert = await world.vera.reads('Replication FAILED: 200', 'the guest has no replica');
  expect(alert).not.toContain('all changes since then');

  await world.alice.says('replication renew 200-0');
  await agree(world, 'replication renew');
  passes(world, 2 * MINUTE);
  await replicateAll(world);
  await world.bot.poller.poll('off');
  await world.vera.reads('Replication of 200', 'works again');
});
