import { expect, test } from 'vitest';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openMonitoredWorld } from '../monitoring/monitored-world.ts';

const gaps = ({ oscar }: World) => oscar.sees().filter((text) => text.includes('NOT monitored'));

test('a bot that was stopped, or could not write its store, says from when to when, but not after a quick restart', async () => {
  const world = await openMonitoredWorld();
  const { clock, oscar, restart } = world;
  await restart(() => clock.passes(toMs(2 * MINUTE)));
  await restart(() => clock.passes(toMs(20 * MINUTE)));
  await oscar.reads('NOT monitored for 20 min: cluster off', 'was stopped at');
  world.store.saveSetting = async (name) => {
    if (name === 'leading') throw new Error('database or disk is full');
  };
  await restart(() => clock.passes(toMs(40 * MINUTE)));
  await oscar.reads('NOT monitored for 40 min: cluster off', 'without being stopped');
  expect(gaps(world)).toHaveLength(2);
});
