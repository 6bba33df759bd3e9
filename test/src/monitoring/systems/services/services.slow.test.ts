import { expect, test } from 'vitest';
import { serviceDemoTroubles } from '../../../../../adapters/simulator/troubles/services.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';
import { runClusterFor } from '../../monitored-world.ts';

test('the bot posts a failed service and a killed process, and the button gives more memory', async () => {
  const world = await openTestWorld({
    ssh: true,
    automations: [],
    simulator: { speed: 1 },
    cluster: { systems: { services: [{ guests: ['mongodb'], units: ['mongod'] }] } },
  });
  const { simulator, oscar } = world;
  await runClusterFor(world, 4, 1);
  for (const { begin } of serviceDemoTroubles) begin(simulator);
  await runClusterFor(world, 3, 1);
  await oscar.reads('Service FAILED: mongod in 104 mongodb', 'pct exec 104 -- journalctl');
  await oscar.reads('OUT OF MEMORY: 110 metabase');
  await oscar.says('system show services');
  await oscar.reads('1 of 1 NOT OK');
  const before = Number(world.guest(110)!.config['memory']);
  await oscar.clicks('Raise memory of 110 to 8 GiB');
  await oscar.runsIt();
  await expect.poll(() => Number(world.guest(110)!.config['memory'])).toBe(2 * before);
  serviceDemoTroubles[0]!.end(simulator);
  await runClusterFor(world, 2, 1);
  await oscar.reads('Resolved: mongod in 104 mongodb runs again');
  await oscar.reads('Resolved: 110 metabase has', 'no process was killed since');
});
