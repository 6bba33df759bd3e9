import { expect, test } from 'vitest';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { openLongRuns } from '../../runs/long-runs.ts';

test('why a task failed stands once on its card', async () => {
  const world = await openTestWorld();
  world.simulator.onTask({ type: 'vzstop' }, { fail: 'got timeout' });
  await world.oscar.says('ct stop 120');
  await world.alice.clicks('Approve');
  const card = await world.oscar.reads('FAILED: stop CT 120 staging on ovh4');
  expect(card.split('got timeout')).toHaveLength(2);
});

test('a reboot that is stopped half way names the guests that it leaves down', async () => {
  const { world, begins, comes, ends } = await openLongRuns();
  world.guest(110)!.config['onboot'] = 0;
  const isOff = () => !world.simulator.world.node('ovh3').powered;
  world.tasks.hold(isOff);
  const reboot = await begins('node reboot ovh3 down:yes');
  await comes('the reboot', isOff);
  await world.oscar.clicks('Stop here');
  await world.oscar.reads('Stopping');
  world.tasks.release();
  expect((await ends(reboot)).card).toContain('These guests are still off after the reboot of ovh3: 110 metabase.');
  expect(world.guest(110)!.running).toBe(false);
});
