import { test } from 'vitest';
import { openLongRuns } from '../../../src/runs/long-runs.ts';

test('nobody is told to return a node that an update still works on', async () => {
  const { world, updateHeldInApt } = await openLongRuns();
  await updateHeldInApt('node update ovh3');
  await world.oscar.says('ct start 115');
  await world.oscar.reads('ovh3 was emptied', 'wait until the run on ovh3 has ended');
});
