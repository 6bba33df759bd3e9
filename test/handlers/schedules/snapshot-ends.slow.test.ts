import { expect, test } from 'vitest';
import { snapshotEnds } from '../../../handlers/schedules/snapshot-ends.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { addSnapshot, names } from '../snapshot/snapshot-world.ts';

const HOUR_MS = 3_600_000;

test('a snapshot with an end is kept longer by the button of its reminder, and then deleted unasked', async () => {
  const world = await openTestWorld({ ssh: true, automations: [snapshotEnds], simulator: { speed: 0 } });
  const after = async (hours: number) => {
    world.clock.passes(hours * HOUR_MS);
    await world.runs('snapshot-ends');
    await world.settled();
  };
  addSnapshot(world, 120, 'plain', 900);
  await world.oscar.says('snapshot create 110,120 prepatch for:3d');
  await world.oscar.runsIt('create snapshot');
  await world.becomes('done', 'snapshot create');
  await after(48);
  await world.oscar.reads('Reminder: a snapshot will be deleted', 'prepatch of 110 metabase');
  await world.oscar.clicks('Keep for 7 days', 'Reminder');
  await world.oscar.runsIt('keep snapshot prepatch');
  await world.becomes('done', 'snapshot extend');
  await after(48);
  await world.oscar.reads('Settled');
  expect([names(world, 110), names(world, 120)]).toEqual([['prepatch'], ['plain', 'prepatch']]);

  await world.restart();
  for (const hours of [96, 0.2, 24.1]) await after(hours);
  expect(await world.becomes('done', 'snapshot delete')).toMatchObject({ requester: 'automation:snapshot-ends' });
  expect([names(world, 110), names(world, 120)]).toEqual([[], ['plain']]);
});
