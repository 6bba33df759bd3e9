import { expect, test } from 'vitest';
import { chooseDrainTargets } from '../../../../handlers/node/drain/choose-targets.ts';
import type { DrainMove } from '../../../../handlers/node/drain/placement.ts';
import { planDrainSteps } from '../../../../handlers/node/drain/steps.ts';
import { readNodeGuests } from '../../../../handlers/node/maintenance/guests.ts';
import { nodesAllowing } from '../../../support/commands/fake-nodes.ts';
import {
  answering,
  around,
  contextOf,
  disks,
  failure,
  type Given,
  guest,
  off,
  scenarioWith,
  ssh,
} from '../../../support/commands/scenario.ts';

/** VM 200 leaves ovh3 for ovh1. Failovers have left its cloud-init drive on ovh1 and ovh2. */

const DRIVE = 'local-zfs:vm-200-cloudinit';
const oldDrivesOn = (...nodes: string[]) =>
  answering({ disksOf: async ({ node }) => (nodes.includes(node) ? [DRIVE] : []) });

async function stepsOfDrain(differences: Partial<DrainMove>, ...given: Given[]): Promise<string[]> {
  const usual = [disks(200, { ide2: `${DRIVE},media=cdrom` }), off('ovh4'), around({ nodes: nodesAllowing() })];
  const context = contextOf(scenarioWith(...usual, oldDrivesOn('ovh1', 'ovh2'), ...given));
  const guests = await readNodeGuests('ovh3', context);
  const { moves, off: stoppedMoves, stuck } = await chooseDrainTargets('ovh3', guests, [], context);
  const leaving = { moves: moves.map((move) => ({ ...move, ...differences })), stuck, stoppedMoves };
  const steps = await planDrainSteps({ name: 'ovh3' } as never, leaving, context);
  return steps.map(({ name }) => name).filter((name) => name.includes('200'));
}

// biome-ignore format: this is a table
test.each<[string, Partial<DrainMove>, string[], ...Given[]]>([
  ['is deleted on the target before the move, and nowhere else', {}, ['cloud-init-200-ovh1', 'move-200']],
  ['is deleted for a VM that is off too', {}, ['cloud-init-200-ovh1', 'move-200'], guest(200, { status: 'stopped' })],
  ['is deleted on every node where HA chooses the target', { pinned: true, unsure: true }, ['cloud-init-200-ovh1', 'cloud-init-200-ovh2']],
  ['stays on a node that is not the target', {}, ['move-200'], oldDrivesOn('ovh2')],
  ['keeps the VM from a node that would not delete it', {}, ['shutdown-200'], ssh({ dryRun: async () => failure('forbidden') })],
])('in a drain, an old cloud-init drive %s', async (_, differences, steps, ...given) => {
  expect(await stepsOfDrain(differences, ...given)).toEqual(steps);
});
