import { expect, test } from 'vitest';
import { openLongRuns } from '../long-runs.ts';

test('a guest that somebody else has moved away is not moved back, and the result says so', async () => {
  const { world, begins, ends, until, updateHeldInApt } = await openLongRuns();
  const update = await updateHeldInApt('node update ovh4,ovh2');
  const move = await begins('ct migrate 104 ovh1');
  await until(move, 'to run', ({ state }) => state === 'running');
  world.tasks.release();
  const ended = await ends(update);
  expect(ended.card).toContain('this run did not move it away, so it stays where it is');
  expect(ended.card).not.toContain('The guests in the plan were moved back');
  expect([ended.state, world.guest(103)!.node, world.guest(104)!.node]).toEqual(['done', 'ovh2', 'ovh1']);
});

test('a drain passes over guests that were deleted or moved to a third node, and does not claim to have moved them', async () => {
  const { world, ends, heldInFirstMove } = await openLongRuns();
  const drain = await heldInFirstMove('node drain ovh1');
  const { plan } = (await world.store.request(drain))!;
  const move = plan.steps.find(({ name }) => name === 'move-117')!;
  expect(move.probe).toMatchObject({ target: 'ovh4' });
  world.guest(117)!.node = 'ovh3';
  const waiting = world.writes().some((call) => call.includes('/101/')) ? 102 : 101;
  world.simulator.world.state.guests.delete(waiting);
  world.tasks.release();
  const ended = await ends(drain);
  expect(ended.card).toContain('it was moved to ovh3 meanwhile');
  expect(ended.card).toContain('it does not exist any more');
  expect(ended.card).not.toContain('117 wiki: now on');
  expect([ended.state, world.guest(117)!.node]).toEqual(['done', 'ovh3']);
});

test('a guest that somebody else has stopped is not started after the reboot, also by a restarted bot', async () => {
  const { world, comes, ends, updateHeldInApt } = await openLongRuns();
  world.guest(110)!.config['onboot'] = 0;
  const update = await updateHeldInApt('node update ovh3 move:no down:yes');
  world.guest(110)!.running = false;
  world.tasks.release();
  const isOff = () => !world.simulator.world.node('ovh3').powered;
  world.tasks.hold(isOff);
  await comes('the reboot', isOff);
  await world.restart();
  world.tasks.release();
  const ended = await ends(update);
  expect(ended.card).toContain('somebody else had stopped it before the reboot');
  expect([ended.state, world.guest(110)!.running]).toEqual(['done', false]);
});

test.each(['node update ovh3 move:no', 'node reboot ovh3'])(
  '%s does not start a guest that somebody stops just after the boot',
  async (command) => {
    const { world, begins, comes, ends } = await openLongRuns();
    world.guest(110)!.config['onboot'] = 1;
    const write = world.store.writeStep;
    world.store.writeStep = async (row, audit) => {
      await write.call(world.store, row, audit);
      if (!row.name.startsWith('reboot') || row.state !== 'done') return;
      const tasks = () => world.simulator.tasks.of('ovh3');
      await comes('the start', () => world.guest(110)!.running && tasks().every(({ status }) => status === 'stopped'));
      world.guest(110)!.running = false;
    };
    const ended = await ends(await begins(`${command} down:yes`));
    expect(ended.card).toMatch(/CT 110 .*it ran after the reboot and is stopped now/);
    expect(ended.card).not.toContain('All guests');
    expect([ended.state, world.guest(110)!.running]).toEqual(['done', false]);
  },
);
