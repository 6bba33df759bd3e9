import { describe, expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { expectPlan, typed } from '../../../support/commands/command-cases.ts';
import { fourNodes, GIB, job } from '../../../support/commands/fake-cluster-reader.ts';
import { has } from '../../../support/commands/outcomes.ts';
import { copiedAt } from '../../../support/commands/replication-times.ts';
import { type Given, guest, itsJob, off, scenarioWith } from '../../../support/commands/scenario.ts';

describe('a plan to move', () => {
  test('keeps the node that was approved while that can still take it', async () => {
    const world = fourNodes();
    const previous = await planOf('ct migrate', { vmid: '110' }, world);
    expect(previous.intent).toMatchObject({ to: 'ovh2' });
    world.nodes[1] = { ...world.nodes[1]!, memoryUsed: 60 * GIB };
    expect((await planOf('ct migrate', { vmid: '110' }, world)).intent).toMatchObject({ to: 'ovh3' });
    expect((await planOf('ct migrate', { vmid: '110' }, world, { previous })).intent).toMatchObject({ to: 'ovh2' });
  });

  test.each([
    ['keeps copying to ovh3', 'ovh4', false],
    ['stays disabled', 'ovh2', true],
  ])('says that a replication that goes elsewhere %s', async (words, target, disabled) => {
    const plan = await planOf('ct migrate', { vmid: '103', target }, scenarioWith(itsJob({ disabled })).world);
    expect(plan.observations).toContainEqual({ label: 'Replication', value: `103-0 ${words}` });
  });

  test('migrate restarts a container, and moves a VM live', async () => {
    await expectPlan('ct migrate', { sent: [{ restart: 1 }] }, typed({ vmid: '103' }));
    await expectPlan('vm migrate', { sent: [{ online: 1 }] }, typed({ vmid: '200' }));
  });
});

const copying =
  (lastSync: number, ranFor = 0): Given =>
  ({ world }) => {
    world.states = [
      { ...world.states[0]!, running: true, ...copiedAt(lastSync), lastTry: world.states[0]!.lastTry - ranFor },
    ];
  };
const noStorages: Given = ({ world }) => Object.assign(world.storages, { ovh2: [], ovh3: [], ovh4: [] });
const replicatedVm: Given = ({ world }) => {
  world.jobs.push(job('200-0', 'ovh3', 'ovh4'));
  world.states.push({ ...world.states[0]!, id: '200-0', guest: 200, source: 'ovh3', target: 'ovh4' });
};

// biome-ignore format: this is a table
test.each<[string, Record<string, string>, object, ...Given[]]>([
  // As bad input, this would leave the button that moves the guest home on its alert.
  ['to the node where it is', { target: 'OVH1' }, { kind: 'conflict', what: 'CT 103 robotoff was not moved', why: 'The guest is on ovh1 already', next: 'choose target:ovh3 or target:ovh2 or target:ovh4' }],
  ['to a node that is not there', { target: 'ovh9' }, { why: 'There is no node ovh9 here' }],
  ['to a node that cannot take it, with those that can', { target: 'ovh2' }, { why: 'ovh2 is offline', next: 'choose target:ovh3 or target:ovh4, or wait until it is back' }, off('ovh2')],
  ['when no node can take it, with the reason of each', { vmid: '110' }, { why: 'No node can take the guest:\novh2 has no storage local-zfs, where its rootfs is; the same on ovh3, ovh4' }, noStorages],
  ['while it is locked', {}, { why: 'The guest is locked (backup)' }, guest(103, { lock: 'backup' })],
  ['while it is copied for the first time', {}, { why: has('The guest is being replicated to ovh3 right now') }, copying(0)],
  ['during a long replication', {}, { why: has('being replicated') }, copying(1, 3600)],
  ['for a running VM that is replicated elsewhere, with both ways out', { vmid: '200', target: 'ovh1' }, { next: 'choose target:ovh4, or replicate it first: {root}replication add vmid:200 target:ovh1' }, replicatedVm],
])('moving is refused %s', async (_name, options, expected, ...given) => {
  const command = options['vmid'] === '200' ? 'vm migrate' : 'ct migrate';
  expect(await refusalOf(command, { vmid: '103', ...options }, scenarioWith(...given).world)).toMatchObject(expected);
});

test('a short replication does not prevent a move', () =>
  expect(planOf('ct migrate', { vmid: '103' }, scenarioWith(copying(1)).world)).resolves.toBeDefined());
