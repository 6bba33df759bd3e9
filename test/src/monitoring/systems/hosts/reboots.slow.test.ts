import { expect, test } from 'vitest';
import { hostStateOf } from '../../../../../adapters/simulator/systems/hosts.ts';
import { openAfterPowerCut } from './power-cut-world.ts';

test.each([true, false])(
  'a service that did not start is posted once, and over when it runs (SSH: %s)',
  async (ssh) => {
    const { world, goesOn, said, alerts } = await openAfterPowerCut(ssh);
    const host = hostStateOf(world.simulator.world, 'ovh2');
    host.failed = ['pvescheduler.service'];
    await goesOn(11);
    expect(said()).toEqual([expect.stringMatching(/NOT back after the outage of ovh2: 1 service.*pvescheduler/s)]);
    host.failed = [];
    await goesOn(3);
    expect(said()).toEqual([expect.stringContaining('Resolved: What was missing after the outage of ovh2 is back')]);
    expect(await alerts()).toEqual([]);
  },
);
