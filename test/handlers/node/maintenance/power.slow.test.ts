import { expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/cluster/demo-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { approve } from '../maintenance-world.ts';

test('a guest that is started in the last moment goes down with its node, and the card says so', async () => {
  const world = await openTestWorld();
  world.guest(120)!.running = false;
  world.guest(200)!.running = false;
  await world.oscar.says('node reboot ovh4');
  await world.oscar.seesRequest('reboot node ovh4', 'No guest runs there');
  const { bootedAt } = world.simulator.world.node('ovh4');
  // The last check is over when the order is sent.
  world.simulator.onRequest({ method: 'POST', path: '/nodes/ovh4/status' }, { kind: 'delay', ms: 500 });
  await world.nina.clicks('Approve', 'reboot node ovh4');
  await world.becomes('running', 'node reboot');
  world.guest(120)!.running = true;
  await world.slack.waitFor(() => world.simulator.world.node('ovh4').bootedAt > bootedAt, 'ovh4 to boot');
  const card = await world.oscar.reads('Rebooted: ovh4 is back after');
  expect(card).toContain('1 more guest went down with the node. It was started after the last check.');
  expect(card).toContain('Next: see what runs: /pve node show node:ovh4');
});

test('the only node of all can be shut down, and the card says only that it no longer answers', async () => {
  const spec = demoWorld('9.2');
  const alone = { ...spec, nodes: spec.nodes.slice(0, 1), guests: [], replication: [], ha: [], haRules: [] };
  const { cluster: _, ...standalone } = { ...alone, backupJobs: [] };
  const world = await openTestWorld({ simulator: { world: standalone } });
  await approve(world, 'node shutdown ovh1', 'shut down node ovh1');
  const card = await world.oscar.reads('Shut down: ovh1 no longer answers');
  expect(card).toContain('The node powers off within minutes');
  expect(world.simulator.world.node('ovh1').powered).toBe(false);
});
