import { expect, test } from 'vitest';
import type { NodeCall } from '../../../../src/core/plans/plan.ts';
import { failed } from '../../../src/runs/scripted.ts';
import type { FakeWorld } from '../../../support/commands/fake-cluster-reader.ts';
import { type Outage, outcomeOf, RESTORED, VM } from './lost-guest.ts';

const DRIVE = 'local-zfs:vm-117-cloudinit';
const config = { ...VM, ide2: `${DRIVE},media=cdrom` };
const arrange = (world: FakeWorld) => Object.assign(world, { disksOn: { 117: ['ovh4'] }, strays: { 117: [DRIVE] } });
const dryRun = ({ verb }: NodeCall) =>
  verb === 'guest.adopt' ? Promise.resolve({}) : Promise.reject(failed('not allowed'));

test.each<[string, Outage, string]>([
  ['is deleted before the restore', { config, arrange }, 'aside,cloud-init-117,restore'],
  ['that the node does not delete has root’s line', { config, arrange, program: { dryRun } }, `pvesm free ${DRIVE}`],
  ['that is not there needs no step', { config }, RESTORED],
  ['is left alone if the backup has none', { config: VM, arrange }, RESTORED],
])('an old cloud-init drive %s', async (_, outage, expected) => {
  expect(await outcomeOf(outage)).toContain(expected);
});
