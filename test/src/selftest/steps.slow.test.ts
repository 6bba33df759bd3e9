import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/index.ts';
import { agrees, agreeUntil, clusterOf, openSelftestWorld, planOf, started } from './selftest-world.ts';

test.each([
  ['lvmthin', 'snapshot'],
  ['dir', 'backup'],
] as const)('on %s a file comes back from the %s', async (type, source) => {
  const rich = demoWorld();
  const storages = [...rich.storages, { id: 'other', type, content: ['rootdir'] }];
  const nothing = { guests: [], replication: [], ha: [], haRules: [], backupJobs: [] };
  const world = await openSelftestWorld({
    simulator: { world: { ...rich, ...nothing, nodes: rich.nodes.slice(0, 1), storages } },
  });
  expect(await planOf(world, { storage: 'other' })).toContain(`Restore a file from the ${source}`);
  const terminal = await started(world, { storage: 'other' });
  await agreeUntil(world);
  const { report, verdict } = await terminal.ended;
  expect(report).toMatch(/restore a file +held/);
  expect(verdict, report).toBe('passed');
});

test('a run that says "done" is not believed', async () => {
  const world = await openSelftestWorld();
  const agent = world.simulator.nodeProgram('ovh1');
  agent.config = { ...agent.config!, verbs: ['hello', 'jump.keys'] };
  const before = await clusterOf(world);
  const terminal = await started(world, { node: 'ovh1' });
  const request = await agreeUntil(world, 'snapshot create');
  // The task is accepted and ends well, and the node does not list what it made.
  world.simulator.onRequest(
    { method: 'GET', path: /\/snapshot$/, times: 10_000 },
    { kind: 'answer', status: 200, reason: 'OK', body: { data: [] } },
  );
  await agrees(world, request!);
  await world.slack.waitFor(
    () => terminal.screen().includes('the snapshot is not listed'),
    'the look for the snapshot',
  );
  world.clock.passes(61_000);
  await agreeUntil(world);

  const { report, verdict } = await terminal.ended;
  expect(verdict).toBe('failed');
  expect(report).toMatch(/give SSH access +skipped .* the config of the node does not allow it/);
  expect(report).toMatch(/take a snapshot +failed .* its result was not found/);
  expect(await clusterOf(world)).toEqual(before);
});
