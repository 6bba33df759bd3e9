import { expect, onTestFinished, test } from 'vitest';
import { startSimulator } from '../../../adapters/simulator/index.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** Both clusters have a guest called staging. In `off` its node is dead, so Proxmox no longer lists its name. */
async function restartWithDeadNode({ wasSeen }: { readonly wasSeen: boolean }) {
  const lab = await startSimulator();
  onTestFinished(() => lab.close());
  const others = { lab: { urls: lab.urls, token: lab.token('bascule@pve!operate'), fingerprints: [lab.fingerprint] } };
  const world = await openTestWorld({ watch: true, automations: [], others });
  if (wasSeen) await world.polls();
  await world.simulator.unplug('ovh4');
  await world.restart(() => {
    world.simulator.world.node('ovh4').hasNoReports = true;
    world.clock.passes(toMs(10 * MINUTE));
  });
  return world;
}

test('a guest keeps the name that monitoring stored before the restart', async () => {
  const { oscar } = await restartWithDeadNode({ wasSeen: true });
  await oscar.says('reboot staging');
  await oscar.reads('which cluster', 'Cluster off: CT 120 staging on ovh4');
});

test('a guest whose name was never seen may be the one that is meant', async () => {
  const { oscar, store } = await restartWithDeadNode({ wasSeen: false });
  await oscar.says('reboot staging');
  await oscar.reads('which cluster', 'Cluster off may have that name too');
  await oscar.says('ct show staging cluster:off');
  await oscar.reads('No CT staging was found', 'does not report the name', '120');
  expect(await store.requests({ limit: 1 })).toEqual([]);
});
