import { describe, expect, test } from 'vitest';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { planOf } from '../../../support/commands/call-command.ts';
import { fourNodes, job } from '../../../support/commands/fake-cluster-reader.ts';
import { allowReboots, nodesWithUpdates } from '../../../support/commands/fake-updates.ts';
import { changeGuest } from '../../checks/danger.ts';

type Jobs = ReturnType<typeof fourNodes>['jobs'];
const replica = job('103-0', 'ovh1', 'ovh2');
const elsewhere = job('117-0', 'ovh2', 'ovh1');

/** Container 103 runs on ovh1 and uses `gib` of its disk. Only on two nodes does a reboot move guests. */
function twoNodes(jobs: Jobs, gib: number) {
  const world = allowReboots(fourNodes());
  const nodes = world.nodes.slice(0, 2);
  const guests = world.guests
    .filter(({ node }) => nodes.some(({ name }) => name === node))
    .map((guest) => ({ ...guest, disk: gib * GIB, onboot: true }));
  const states = jobs.map((one) => ({ ...world.states[0]!, ...one, failCount: 0 }));
  return { ...world, nodes, guests, jobs, states };
}

describe.each(['node drain', 'node reboot', 'node update'])('an approved %s', (command) => {
  // biome-ignore format: one case on each line
  test.each<[string, Jobs, Jobs, number, boolean]>([
    ['is removed', [replica], [elsewhere], 7.5, true],
    ['is being removed', [replica], [{ ...replica, removing: true }], 7.5, true],
    ['is removed, but all of it is copied within a minute', [replica], [], 3, false],
    ['is paused', [replica], [{ ...replica, disabled: true }], 7.5, false],
    ['is replaced by another', [replica], [job('103-1', 'ovh1', 'ovh2')], 7.5, false],
    ['never existed, and another guest loses its own', [elsewhere], [], 7.5, false],
  ])('and the danger of a longer downtime, if the job of a container %s', async (_, before, after, gib, warns) => {
    const planWith = (jobs: Jobs, previous?: Plan) =>
      planOf(command, { node: 'ovh1' }, twoNodes(jobs, gib), { nodes: nodesWithUpdates(), previous });
    const { risks } = await planWith(after, await planWith(before));
    const says = 'There is no replica of 103 robotoff, so a move now means about 2 min offline.';
    expect(risks.filter(({ code }) => code === 'replica-gone')).toMatchObject(warns ? [{ says }] : []);
  });
});

test.each<[string, Jobs, boolean]>([
  ['is removed', [elsewhere], true],
  ['is being removed', [{ ...replica, removing: true }], true],
  ['stays, and that of another guest is removed', [replica], false],
])('an approved update that copies a volume anyway, if the job of that container %s', async (_, after, warns) => {
  const volumes = [
    { key: 'rootfs', storage: 'local-zfs', volid: 'local-zfs:subvol-103-disk-0', size: '8G', replicate: true },
    { key: 'mp0', storage: 'local-zfs', volid: 'local-zfs:subvol-103-disk-1', size: '2G', replicate: false },
  ];
  const planWith = (jobs: Jobs, previous?: Plan) => {
    const world = twoNodes(jobs, 7.5);
    changeGuest(world, 103, { volumes });
    return planOf('node update', { node: 'ovh1' }, world, { nodes: nodesWithUpdates(), previous });
  };
  const { risks } = await planWith(after, await planWith([replica, elsewhere]));
  expect(risks.some(({ code }) => code === 'replica-gone')).toBe(warns);
});
