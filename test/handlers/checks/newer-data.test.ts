import { expect, test } from 'vitest';
import { newerDataCheck } from '../../../handlers/checks/newer-data.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { planOf } from '../../support/commands/call-command.ts';
import { fourNodes, job } from '../../support/commands/fake-cluster-reader.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import {
  aboutCluster,
  all,
  itsJob,
  node,
  off,
  ruled,
  unanswered,
  underHa,
  world,
} from '../../support/commands/scenario.ts';
import { action, expectFindings, NOTHING, type Row, refused, risk } from './findings.ts';
import { move, recover, replace, replication, rollback, start } from './sample-changes.ts';

function neverRun() {
  const world = fourNodes();
  world.states = [{ ...world.states[0]!, ...copiedAt(0) }];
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

const run = replication();
const remove = replication({ how: 'remove', does: ['deletes', 'ends-failover'] });

const [state] = fourNodes().states;
const lastSync = (at: number) => world({ states: [{ ...state!, ...copiedAt(at) }] });
const paused = all(lastSync(1), itsJob({ disabled: true }), world({ disksOn: { 103: ['ovh3'] } }));
const byHa = move({ target: undefined });
const inPlace = replace({ vmid: 103 });
const loses = (code: string, ...words: string[]) => [
  risk(code, 103, ...words),
  action('replication.remove', 'disruptive', 103),
];

// biome-ignore format: this is a table
test.each<Row>([
  ['trusts a job that has run', run, NOTHING, lastSync(1)],
  ['warns before the first run after a failover', run, loses('overwrites-target', 'ovh3 may have', 'replication 103-0 has not run from ovh1', 'This deletes')],
  ['warns before that job is enabled', replication({ how: 'enable' }), loses('overwrites-target')],
  ['warns before it is removed', remove, loses('deletes-lost-changes')],
  ['does not take an unread state for a run', run, loses('overwrites-target', 'ovh1 does not tell'), unanswered('replicationState')],
  ['does not take a target that is off for an empty one', run, loses('overwrites-target'), world({ disksOn: { 103: ['ovh1'] } }), off('ovh3')],
  ['warns of a paused job whose target alone has a disk', run, loses('overwrites-target', 'is paused'), paused],
  ['does not warn for another job of the guest', replication({ job: '103-1' }), NOTHING],
  ['names no job where the plan has other guests too', run, loses('overwrites-target', 'its replication has not run'), aboutCluster],
  ['refuses a move to that node', move({ target: 'ovh3' }), refused('conflict', 'A move there deletes', 'from ovh3')],
  ['lets it move elsewhere', move(), NOTHING],
  ['warns where HA may choose that node', byHa, loses('overwrites-target', 'If HA moves the guest there'), underHa(103)],
  ['refuses where HA prefers it', byHa, refused('conflict', 'A move there'), ruled(103, { ovh1: 3, ovh3: 2, ovh2: 1 })],
  ['lets HA move it where that prefers another', byHa, NOTHING, ruled(103, { ovh2: 2, ovh3: 1 })],
  ['refuses where the preferred node is in maintenance', byHa, refused('conflict', 'A move there'), ruled(103, { ovh2: 2, ovh3: 1 }), node('ovh2', { hastate: 'maintenance' })],
  ['warns before a start if HA may then move it to that node', start(), loses('overwrites-target', 'Once the guest is started'), ruled(103, { ovh3: 2, ovh1: 1 })],
  ['lets it start while that node is away', start(), NOTHING, ruled(103, { ovh3: 2, ovh1: 1 }), off('ovh3')],
  ['lets it start where HA leaves it', start(), NOTHING, ruled(103, { ovh1: 2, ovh3: 1 })],
  ['still warns of a rollback that a start follows', [rollback(), start()], loses('deletes-lost-changes', 'The next replication')],
  ['warns before a new schedule for an enabled job', replication({ how: 'change' }), loses('overwrites-target', 'This deletes')],
  ['lets a paused job get a new schedule', replication({ how: 'change' }), NOTHING, paused],
  ['refuses a move to one target after a run to the other', [run, move({ target: 'ovh4' })], refused('conflict', 'ovh4 may have', 'A move there'), world({ jobs: [job('103-0', 'ovh1', 'ovh3'), job('103-1', 'ovh1', 'ovh4')] })],
  ['warns before a rollback', rollback(), loses('deletes-lost-changes', 'The next replication')],
  ['warns before a restore in place', inPlace, loses('deletes-lost-changes', 'The next replication')],
  ['lets a guest be restored whose job was paused for a lost disk', inPlace, NOTHING, paused],
  ['names two targets in one danger', rollback(), loses('deletes-lost-changes', 'ovh3 may have', 'ovh4 may have'), world({ jobs: [job('103-0', 'ovh1', 'ovh3'), job('103-1', 'ovh1', 'ovh4')] })],
  ['leaves a guest to its recovery', [recover(), run], NOTHING],
])('the check newer-data %s', (_name, changes, finds, ...given) =>
  expectFindings(newerDataCheck, changes, finds, lastSync(0), ...given),
);
