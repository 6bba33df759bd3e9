import { expect, test } from 'vitest';
import { migrateStep } from '../../../src/core/operations/guest/migrate.ts';
import type { RequestRecord, RunRecord } from '../../../src/core/plans/request.ts';
import { noRecords, planOf, refusalOf } from '../../support/commands/call-command.ts';
import { anywhere, fourNodes, job } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { createTask } from '../../support/commands/killed-create.ts';
import { copiedAt } from '../../support/commands/replication-times.ts';
import { approve, openNodes, returnByButton } from './maintenance-world.ts';

test('node return also brings back the guests that an earlier, failed drain moved', async () => {
  const world = fourNodes();
  const plan = await planOf('node drain', { node: 'ovh1' }, world);
  const how = { running: true, managed: false, connections: false, seconds: 60 };
  const move = (vmid: number, target: string) =>
    migrateStep({ vmid, type: 'lxc', node: 'ovh1', name: '' }, { ...how, target });
  const attempt = (id: string, startedAt: number, state: string, vmid: number, to: string) =>
    ({
      ...{ id, startedAt, state, cluster: 'off', command: 'node drain' },
      plan: { ...plan, steps: [{ ...move(vmid, to), name: `move-${vmid}` }] },
    }) as unknown as RequestRecord;
  const attempts = [attempt('r-1', 1000, 'failed', 103, 'ovh3'), attempt('r-2', 2000, 'done', 117, 'ovh2')];
  const steps = [103, 117].map((vmid) => ({ name: `move-${vmid}`, state: 'done', sent: 1, ours: true }));
  const records = {
    ...noRecords,
    requests: async () => attempts,
    run: async () => ({ steps }) as unknown as RunRecord,
  };
  world.guests[0] = { ...world.guests[0]!, node: 'ovh3' };
  world.jobs = [];
  const home = await planOf('node return', { node: 'ovh1' }, world, { records });
  expect(home.steps.map(({ name }) => name).toSorted()).toEqual(['move-103', 'move-117']);
});

test('a return is refused while HA would move a guest home over data that somebody keeps there', async () => {
  const world = fourNodes();
  world.nodes[2] = { ...world.nodes[2]!, hastate: 'maintenance' };
  world.services = [{ sid: 'ct:103', node: 'ovh1', state: 'started', requested: 'started' }];
  const ranked = ['ovh3', 'ovh1'].map((name, at) => ({ name, priority: 2 - at }));
  world.homes = [{ ...anywhere('ct:103'), nodes: ranked, failback: true }];
  world.jobs = [job('103-0', 'ovh1', 'ovh3', { disabled: true })];
  const given = { nodes: fakeNodes(['ovh3'], { dryRun: async () => ({}) as never }) };
  expect((await planOf('node return', { node: 'ovh3' }, world, given)).title).toBe('Return node ovh3');
  // As after a failure of ovh3: the job has turned round, and has copied nothing since.
  world.states = [{ ...world.states[0]!, ...copiedAt(0) }];
  const { next, why } = await refusalOf('node return', { node: 'ovh3' }, world, given);
  expect(why).toContain('HA would then move 103 robotoff to it, and delete what only ovh3 has');
  expect(next).toContain('replication enable job:103-0');
  expect(next).toContain('ha set vmid:103 failback:no');
  world.homes = [{ ...world.homes[0]!, failback: false }];
  expect((await planOf('node return', { node: 'ovh3' }, world, given)).risks, 'no outage is known').toEqual([]);
  world.tasks = [{ ...createTask(103, 'vzstart'), node: 'ovh3', exit: 'OK' }];
  const { risks } = await planOf('node return', { node: 'ovh3' }, world, given);
  expect(risks).toContainEqual(expect.objectContaining({ code: 'overwrites-target', vmid: 103 }));
  world.homes = [{ ...world.homes[0]!, balancing: { whileRunning: true } }];
  expect((await refusalOf('node return', { node: 'ovh3' }, world, given)).why).toContain('HA might then move 103');
});

test('a node returns also while another one, with guests that it had before, has failed', async () => {
  const world = await openNodes();
  await approve(world, 'node drain ovh2', 'drain node ovh2');
  await world.oscar.reads('Empty, safe to switch off: ovh2');
  expect(world.guest(104)!.node).toBe('ovh1');
  await world.simulator.unplug('ovh1');
  expect(await approve(world, 'node return ovh2', 'return node ovh2')).toContain(
    '104 mongodb: stays on ovh1, which is unreachable',
  );
  await world.oscar.reads('Returned: ovh2 takes guests again');
  expect(world.guest(104)!.node).toBe('ovh1');
});

test('node return starts a guest that the drain shut down with down:yes', async () => {
  const world = await openNodes();
  world.guest(120)!.config['mp0'] = '/srv/media,mp=/media';
  await approve(world, 'node drain ovh4 down:yes', 'drain node ovh4');
  await world.becomes('done', 'node drain');
  expect(world.guest(120)!.running).toBe(false);
  await returnByButton(world, 'ovh4');
  expect(world.guest(120)!.running).toBe(true);
});
