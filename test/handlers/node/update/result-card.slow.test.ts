import { expect, test } from 'vitest';
import { openLongRuns } from '../../../src/runs/long-runs.ts';

test('the rest of an update that was stopped half emptied offers to bring home the guests of the first run', async () => {
  const { world, begins, ends, heldInFirstMove, works } = await openLongRuns();
  const first = await heldInFirstMove('node update ovh4 reboot:yes');
  await world.oscar.clicks('Stop here');
  await world.oscar.reads('Stopping');
  world.tasks.release();
  await ends(first);
  const rest = await ends(await begins('node update ovh4 reboot:yes'));
  expect(rest.card).toMatch(/Updated: ovh4.*\[Return ovh4\]/s);
  expect(rest.card).not.toContain('The guests in the plan were moved back');
  await works('node return ovh4');
  expect([world.guest(120)!.node, world.guest(200)!.node]).toEqual(['ovh4', 'ovh4']);
});
