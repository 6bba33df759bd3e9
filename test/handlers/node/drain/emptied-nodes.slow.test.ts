import { expect, test } from 'vitest';
import { openLongRuns } from '../../../src/runs/long-runs.ts';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

test('nobody is told to return a node that an update still works on', async () => {
  const { world, updateHeldInApt } = await openLongRuns();
  await updateHeldInApt('node update ovh3');
  await world.oscar.says('ct start 115');
  await world.oscar.reads('ovh3 was emptied', 'wait until the run on ovh3 has ended');
});

test('a node that was emptied takes no guest until it returns', async () => {
  const world = fourNodes();
  world.nodes[2] = { ...world.nodes[2]!, hastate: 'maintenance' };
  const { next, why } = await refusalOf('ct migrate', { vmid: '103', target: 'ovh3' }, world);
  expect(why).toContain('ovh3 is in maintenance, and may be switched off at any time');
  expect(next).toContain('{root}node return node:ovh3');
  expect((await planOf('ct migrate', { vmid: '103' }, world)).intent['to']).not.toBe('ovh3');
});

const service = (world: World) => world.simulator.world.state.ha.manager.services['ct:103']!;

async function askForDrain(command = 'node drain ovh2'): Promise<World> {
  const world = await openTestWorld({ ssh: true, simulator: { speed: 1000 } });
  await world.oscar.says(command);
  await world.oscar.seesRequest('empty node ovh2');
  return world;
}

/** The bot looks again every 15 s. */
function looksAgain(world: World, ...parts: string[]): Promise<string> {
  world.clock.passes(20_000);
  return world.oscar.reads(...parts);
}

test('a node is not called empty while HA still moves a container, and takes none until it has returned', async () => {
  const world = await askForDrain();
  world.tasks.hold(() => service(world).state === 'relocate' && !world.guest(103)!.running);
  await world.nina.clicks('Approve', 'empty node ovh2');
  await world.slack.waitFor(
    () => service(world).state === 'relocate' && !world.guest(103)!.running,
    '103 to be shut down',
  );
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
  await world.oscar.reads('was not created', 'ovh2 was emptied, and may be switched off at any time');
  await world.oscar.says('node return ovh2');
  await world.nina.clicks('Approve', 'return node ovh2');
  await world.oscar.reads('Returned: ovh2 takes guests again', 'HA moved home: 103 nutrition');
  expect(world.guest(103)).toMatchObject({ node: 'ovh2', running: true });
});

test('a guest that is put there by hand during a drain ends it within minutes', async () => {
  const world = await askForDrain();
  const isEmptying = () => world.simulator.effects.count('migrate', 104) > 0;
  world.tasks.hold(isEmptying);
  await world.nina.clicks('Approve', 'empty node ovh2');
  await world.slack.waitFor(isEmptying, '104 to have moved');
  await world.alice.says('ct create hostname:late node:ovh2');
  await world.alice.reads('was not created', 'ovh2 is being emptied');
  world.guest(110)!.node = 'ovh2';
  world.tasks.release();
  const { id } = await world.request('node drain');
  const checks = async () => (await world.store.steps(id)).some(({ name }) => name === 'check');
  await world.slack.waitFor(checks, 'the last check to begin');
  world.clock.passes(70_000);
  await world.oscar.reads('FAILED, partly done: empty node ovh2', '110 metabase still on ovh2');
});

test('the card stops saying that a node may go off when that stops being true, and a new message says so', async () => {
  const world = await askForDrain('node drain ovh2 for:4h');
  await world.nina.clicks('Approve', 'empty node ovh2');
  await world.oscar.reads('Empty, safe to switch off: ovh2');
  const showing = (title: string) => world.slack.messages(OPS).filter(({ text }) => text.includes(title)).length;
  const mustStayOn = () => showing('Must NOT go off: ovh2');

  await world.simulator.unplug('ovh4');
  await looksAgain(world, 'Must NOT go off: ovh2', 'ovh4 is unreachable');
  await world.slack.waitFor(() => mustStayOn() === 2, 'the card and a new message to say it');
  expect(showing('Empty, safe to switch off')).toBe(0);
  await world.simulator.plug('ovh4');
  await looksAgain(world, 'Resolved: what kept ovh2 from going off');
  await world.oscar.reads('Empty, safe to switch off: ovh2');

  await world.restart();
  world.guest(110)!.node = 'ovh2';
  await looksAgain(world, 'Must NOT go off: ovh2', '110 metabase runs on ovh2');
  await world.simulator.unplug('ovh2');
  await looksAgain(world, 'Guests DOWN with ovh2', '110 metabase');
});
