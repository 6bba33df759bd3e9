import { expect, test } from 'vitest';
import { MINUTE, toMs } from '../../../../src/core/basics/time-units.ts';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { openMonitoredWorld, runClusterFor } from '../../monitoring/monitored-world.ts';

test.each([false, true])(
  'a clock that was two hours ahead at the first start hides nothing once it is right (restart: %s)',
  async (restarts) => {
    const world = await openMonitoredWorld();
    const { clock, simulator, oscar, restart } = world;
    clock.passes(toMs(120 * MINUTE));
    await runClusterFor(world, 1);
    const setRight = () => clock.passes(toMs(-120 * MINUTE));
    if (restarts) await restart(setRight);
    else setRight();
    await runClusterFor(world, 0.5);
    simulator.fillStorage('ovh4', 'local');
    await runClusterFor(world, 4);
    await world.settled();
    const own = oscar.sees().filter((text) => !text.includes(MONITORING_STARTED));
    expect(own).toContainEqual(expect.stringMatching(/FULL.*ovh4/s));
  },
);
