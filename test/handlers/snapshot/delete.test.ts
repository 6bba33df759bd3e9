import { expect, test } from 'vitest';
import { planFingerprint } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes, snapshot } from '../../support/commands/fake-cluster-reader.ts';
import { dangerCodes } from '../../support/commands/outcomes.ts';
import { asIs, expectRefusedWithAdvice, halfSnapshot, type RefusalRow } from '../../support/commands/refusal-cases.ts';

// biome-ignore format: this is a table
test.each<RefusalRow>([
  ['snapshot delete', 'an unknown snapshot', { vmid: '103', snapshot: 'nosuch' }, asIs, 'not-found', /no snapshot nosuch/],
  ['snapshot delete', 'the pseudo snapshot', { vmid: '103', snapshot: 'current' }, asIs, 'not-found', /no snapshot current/],
  ['snapshot delete', 'half a snapshot', { vmid: '103', snapshot: 'v3' }, halfSnapshot, 'conflict', /v3 is incomplete: creating or deleting it was interrupted/],
])('%s refuses %s, says why and what next', expectRefusedWithAdvice);

test('snapshot delete says who made the snapshot, and that the replicas lose it too', async () => {
  const world = fourNodes();
  const remove = (name: string) => planOf('snapshot delete', { vmid: '103', snapshot: name }, world);
  expect(dangerCodes(await remove('before-upgrade'))).toEqual(['replicated']);
  expect((await remove('autodaily261114020001')).risks[0]?.says).toContain('A schedule on the node made this snapshot');
  world.snapshots[103]!.push(snapshot('mine', 1));
  world.states = [{ ...world.states[0]!, lastSync: 0, running: true }];
  const plan = await remove('mine');
  expect(dangerCodes(plan)).toEqual(['not-made-here', 'replicated', 'replication-may-need-it']);
  expect(plan.observations.at(-1)).toEqual({
    label: 'Replication',
    value: '103-0 runs now; Proxmox waits 10 s for it',
  });
});

test('a namesake made since is another snapshot: votes for the old one do not count', async () => {
  const world = fourNodes();
  const remove = () => planOf('snapshot delete', { vmid: '103', snapshot: 'before-upgrade' }, world);
  const before = planFingerprint(await remove());
  world.snapshots[103] = [snapshot('before-upgrade', 1, { description: 'bascule:r-0' })];
  expect(planFingerprint(await remove())).not.toBe(before);
});
