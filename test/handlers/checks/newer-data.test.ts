import { expect, test } from 'vitest';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';

function neverRun() {
  const world = fourNodes();
  world.states = [{ ...world.states[0]!, lastSync: 0 }];
  return world;
}

const actionsOf = ({ guests = [] }: Plan) => guests.flatMap(({ actions }) => actions.map(({ action }) => action));

test('a job that has never run is routine where its target is seen to have no disk of the guest', async () => {
  const world = { ...neverRun(), disksOn: { 103: ['ovh1'] } };
  const plan = await planOf('replication run', { job: '103-0' }, world);
  expect([plan.risks, actionsOf(plan)]).toEqual([[], ['replication.run']]);
});

test('an empty list proves nothing while the pool of the target is not active', async () => {
  const world = { ...neverRun(), disksOn: { 103: ['ovh1'] } };
  world.storages['ovh3'] = world.storages['ovh3']!.map((storage) => ({ ...storage, active: false }));
  expect(actionsOf(await planOf('replication run', { job: '103-0' }, world))).toContain('replication.remove');
});

test('the node that failed is named also before the job has turned round', async () => {
  const world = neverRun();
  world.jobs = [{ ...world.jobs[0]!, source: 'ovh3', target: 'ovh1' }];
  world.disksOn = { 103: ['ovh1', 'ovh3'] };
  const { risks } = await planOf('replication remove', { job: '103-0' }, world);
  expect(risks.find(({ code }) => code === 'deletes-lost-changes')?.says).toMatch(/^ovh3 may have the only copy/);
});

test('a paused job is not enabled as routine once only its target has the disks', async () => {
  const world = fourNodes();
  world.jobs = [{ ...world.jobs[0]!, disabled: true }];
  const enable = (nodes: string[]) =>
    planOf('replication enable', { job: '103-0' }, { ...world, disksOn: { 103: nodes } });
  expect(actionsOf(await enable(['ovh1', 'ovh3']))).toEqual(['replication.enable']);
  const plan = await enable(['ovh3']);
  expect(actionsOf(plan)).toContain('replication.remove');
  expect(plan.risks[0]?.says).toContain('ovh3 has a disk of it that ovh1 lacks');
});
