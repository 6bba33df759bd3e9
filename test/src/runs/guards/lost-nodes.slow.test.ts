import { expect, test } from 'vitest';
import { openLongRuns } from '../long-runs.ts';

test('a node that is lost during its installation ends that step and the run, which then holds nothing', async () => {
  const { world, ends, installs, updateHeldInApt, waitsBecause } = await openLongRuns();
  const update = await updateHeldInApt('node update ovh2,ovh3 reboot:no');
  await world.simulator.unplug('ovh2');
  world.tasks.release();
  await waitsBecause(update, 'ovh2 is unreachable, which was not planned. How far this step got is unknown');
  expect(await ends(update)).toMatchObject({ state: 'failed' });
  expect([installs(), await world.store.reserved('off')]).toEqual([1, new Set()]);
});

test('a node that crashed and came back while the bot was away ends the run, and its newer data stays', async () => {
  const { world, ends, installs, updateHeldInApt, works } = await openLongRuns();
  await works('ha add 104');
  const update = await updateHeldInApt('node update ovh4,ovh2');
  await world.restart(async () => {
    await world.simulator.unplug('ovh2');
    world.tasks.release();
    await expect.poll(() => world.guest(104)!.node).toBe('ovh1');
    world.simulator.world.state.jobs.get('104-0')!.disable = true;
    for (const clock of [world.clock, world.tasks]) clock.passes(5 * 60_000);
    await world.simulator.plug('ovh2');
  });
  const ended = await ends(update);
  expect(ended.card).toContain('ovh2 was away, which was not planned');
  expect([ended.state, installs(), world.guest(104)!.node]).toEqual(['failed', 1, 'ovh1']);
});
