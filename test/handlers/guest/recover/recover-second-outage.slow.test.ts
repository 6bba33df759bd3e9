import { expect, test } from 'vitest';
import type { World } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { endOfRun, losePve2, openPair, openUnpolledPair, SAW, vm } from './failed-node.ts';

/** Monitoring does not poll during the run, as if the bot had been away right after it. */
async function runUnwatched(world: World, line: string): Promise<void> {
  await world.oscar.says(line);
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
}

const allCards = (world: World) => world.oscar.sees().join('\n');

test('a guest that was recovered back just before its second node returned is not said to have lost its old changes', async () => {
  const world = await losePve2(await openPair([vm(101)]));
  await runUnwatched(world, `recover pve2 ${SAW}`);
  await letTimePass(world, 1);
  await world.simulator.plug('pve2');
  await letTimePass(world, 4, 2);
  await world.simulator.unplug('pve1');
  await letTimePass(world, 1);
  world.simulator.world.expect(1);
  await letTimePass(world, 3);
  await runUnwatched(world, `recover pve1 ${SAW}`);
  await world.simulator.plug('pve1');
  await letTimePass(world, 4, 2);
  await world.oscar.reads('Left to do after the outage of pve2', 'It is unknown whether pve2 still has the lost');
  await world.oscar.reads('Left to do after the outage of pve1', 'The lost changes of 101 guest101 are kept on pve1');
  expect(allCards(world)).not.toMatch(/were overwritten|AT RISK/);

  world.simulator.world.state.jobs.get('101-0')!.disable = false;
  await letTimePass(world, 6, 2);
  await world.oscar.reads('Resolved: replication is in order after the outage of pve2');
  await world.oscar.reads('Resolved: ', 'after the outage of pve1', 'were overwritten on pve1');
  expect(allCards(world)).not.toMatch(/overwritten on pve2|AT RISK/);
});

test('a guest that migrated just before its node failed has no lost changes, but one that was recovered has', async () => {
  const world = await openPair([vm(101), vm(102)]);
  await runUnwatched(world, 'migrate 101 target:pve1');
  await losePve2(world);
  await runUnwatched(world, `recover pve2 ${SAW}`);
  await world.simulator.plug('pve2');
  await letTimePass(world, 2);
  await world.oscar.reads('Left to do after the outage of pve2', 'The lost changes of 102 guest102 are kept on pve2');
  expect(allCards(world)).not.toMatch(/101 guest101 was started|lost changes of 101/);
});

/** pve2 returns while the bot is stopped. */
async function restartAcrossReturn(world: World): Promise<void> {
  await world.restart(async () => {
    await world.simulator.plug('pve2');
    for (const clock of [world.tasks, world.clock]) clock.passes(10 * 60_000);
  });
  await letTimePass(world, 2);
}

test('a stopped guest that was recovered right before a restart is left to do, but not one whose job was only disabled', async () => {
  const world = await openPair([vm(101, { running: false }), vm(102)]);
  world.simulator.world.state.jobs.get('102-0')!.disable = true;
  await losePve2(world);
  await runUnwatched(world, `recover 101 ${SAW}`);
  await restartAcrossReturn(world);
  const card = await world.oscar.reads('Left to do after the outage of pve2', 'lost changes of 101 guest101 are kept');
  expect(card).not.toContain('guest102');
});

test('a recovery right before a restart is left to do also if monitoring began during the outage', async () => {
  const world = await openUnpolledPair([vm(101), vm(102)]);
  for (const clock of [world.tasks, world.clock]) clock.passes(2 * 60_000);
  world.simulator.replicationRound();
  await world.simulator.unplug('pve2');
  for (const clock of [world.tasks, world.clock]) clock.passes(10 * 60_000);
  world.simulator.world.expect(1);
  await letTimePass(world, 3);
  await runUnwatched(world, `recover 101 ${SAW}`);
  await restartAcrossReturn(world);
  const card = await world.oscar.reads('Left to do after the outage of pve2', 'lost changes of 101 guest101 are kept');
  expect(card).not.toContain('guest102');
});
