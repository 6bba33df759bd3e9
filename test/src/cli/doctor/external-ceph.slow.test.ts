import { expect, test } from 'vitest';
import { setExternalCeph } from '../../../../adapters/simulator/systems/external-ceph.ts';
import { externalCephChecks } from '../../../../src/cli/doctor/external-ceph.ts';
import { sshOf } from '../../../support/fakes/bot-world.ts';
import { openCheckedCluster } from './examined-site.ts';

test('an external Ceph has a line where there is one, which says whether a node can read it', async () => {
  const { simulator, linesOf } = await openCheckedCluster();
  const shell = sshOf(simulator);
  expect(await linesOf(externalCephChecks, { shell })).toEqual([]);
  setExternalCeph(simulator.world, 'ok');
  expect(await linesOf(externalCephChecks, {})).toEqual([expect.stringMatching(/^WARN .*rented: it is not monitored/)]);
  expect(await linesOf(externalCephChecks, { shell })).toEqual([
    'ok    off: external Ceph of rented: ovh1 can read its status',
  ]);
  setExternalCeph(simulator.world, 'denied');
  expect(await linesOf(externalCephChecks, { shell })).toEqual([
    expect.stringMatching(/^WARN .*on ovh1, the key of the storage may not read its status → /),
  ]);
});
