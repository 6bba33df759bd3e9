import { expect, test } from 'vitest';
import { openLongRuns } from '../../../src/runs/long-runs.ts';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { approve, openNodes } from '../maintenance-world.ts';

test('nobody is told to return a node that an update still works on', async () => {
  const { world, updateHeldInApt } = await openLongRuns();
  await updateHeldInApt('node update ovh3');
  await world.oscar.says('ct start 115');
  await world.oscar.reads('ovh3 was drained', 'wait until the run on ovh3 has ended');
});

test('no guest is placed on a drained node until it returns', async () => {
  const world = fourNodes();
  world.nodes[2] = { ...world.nodes[2]!, hastate: 'maintenance' };
  const { next, why } = await refusalOf('ct migrate', { vmid: '103', target: 'ovh3' }, world);
  expect(why).toContain('ovh3 is in maintenance, and may be switched off at any time');
  expect(next).toContain('{root}node return node:ovh3');
  expect((await planOf('ct migrate', { vmid: '103' }, world)).intent['to']).not.toBe('ovh3');
});

const service = (world: World) => world.simulator.world.state.ha.manager.services['ct:103']!;

test('a node is not called empty while HA still moves a container, and takes none until it has returned', async () => {
  const world = await openNodes();
  const isShutDown = () => service(world).state === 'relocate' && !world.guest(103)!.running;
  world.tasks.hold(isShutDown);
  await approve(world, 'node drain ovh2', 'drain node ovh2');
  await world.slack.waitFor(isShutDown, '103 to be shut down');
  const looks = () => world.simulator.requests.filter(({ path }) => path.endsWith('/nodes/ovh2/lxc')).length;
  const before = looks();
  world.clock.passes(2000);
  await world.slack.waitFor(() => looks() > before + 1, 'the bot to look twice');
  expect((await world.request('node drain')).state).toBe('running');
  await world.alice.says('ct start 103');
  await world.alice.reads('was not started', 'HA is moving the guest');
  world.tasks.release();
  await world.oscar.reads('Empty, safe to switch off: ovh2');
  expect(world.guest(103)).toMatchObject({ node: 'ovh3', running: true });

  await world.oscar.says('ct create hostname:late node:ovh2');
  await world.oscar.reads('was not created', 'ovh2 was drained, and may be switched off at any time');
  await approve(world, 'node return ovh2', 'return node ovh2');
  await world.oscar.reads('Returned: ovh2 takes guests again', 'HA moved back: 103 nutrition');
  expect(world.guest(103)).toMatchObject({ node: 'ovh2', running: true });
});

test('a guest that is put there by hand during a drain ends it within minutes', async () => {
  const world = await openNodes();
  const isEmptying = () => world.simulator.effects.count('migrate', 104) > 0;
  world.tasks.hold(isEmptying);
  await approve(world, 'node drain ovh2', 'drain node ovh2');
  await world.slack.waitFor(isEmptying, '104 to have moved');
  await world.alice.says('ct create hostname:late node:ovh2');
  await world.alice.reads('was not created', 'ovh2 is being drained');
  world.guest(110)!.node = 'ovh2';
  world.tasks.release();
  const { id } = await world.request('node drain');
  const checks = async () => (await world.store.steps(id)).some(({ name }) => name === 'check');
  await world.slack.waitFor(checks, 'the last check to begin');
  world.clock.passes(70_000);
  await world.oscar.reads('FAILED, partly done: drain node ovh2', '110 metabase still on ovh2');
});
