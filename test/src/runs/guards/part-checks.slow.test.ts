import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { demoWorld } from '../../../../adapters/simulator/cluster/demo-world.ts';
import type { World, WorldOptions } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';

/** Something changes while a run is under way. Each of these states is refused or named when it exists at the start. */

let world: World;
async function open(options: WorldOptions = {}): Promise<void> {
  world = await openTestWorld({
    ssh: true,
    automations: [],
    ...options,
    simulator: { speed: 1000, ...options.simulator },
  });
}

const guest = (vmid: number) => world.guest(vmid)!;
const reboots = () => world.writes().filter((call) => /^POST \/nodes\/\w+\/status$/.test(call));
const aptWorks = () => world.simulator.effects.count('update.install') > 0;
const isOff = (node: string) => () => !world.simulator.world.node(node).powered;

/** Runs a command, holds the cluster's tasks at a moment for a change, and resolves the card of the run's end. */
async function runWith(command: string, moment: () => boolean, change: () => unknown): Promise<string> {
  world.tasks.hold(moment);
  await world.oscar.says(command);
  await world.nina.clicks('Approve');
  const { id } = await world.request();
  await world.slack.waitFor(moment, 'the moment of the change');
  await change();
  world.tasks.release();
  await world.slack.waitFor(async () => (await world.store.request(id))?.endedAt !== undefined, 'the run to end');
  await world.settled();
  return world.oscar.reads(`${id} · `);
}

function addLocalBridge(vmid: number): void {
  world.simulator.world.node(guest(vmid).node).bridges.push({ iface: 'vmbr7' });
  guest(vmid).config['net1'] = 'name=eth1,bridge=vmbr7,hwaddr=BC:24:11:00:00:77';
}

describe('an update leaves the next node alone, says why and offers the rest', () => {
  const unreadable = { kind: 'answer', status: 500, reason: 'broken' } as const;
  test.each<[string, () => unknown, RegExp]>([
    ['a guest gets a bridge that its target lacks', () => addLocalBridge(104), /104 mongodb.*vmbr7/],
    ['the bot is restarted after such a change', () => world.restart(() => addLocalBridge(104)), /vmbr7/],
    [
      'the target fills up',
      () => (guest(117).config['memory'] = world.simulator.world.node('ovh1').memory / 2 ** 20),
      /NEW.*\n.*ovh1 runs out of memory/i,
    ],
    ['another guest arrives', () => (guest(120).node = 'ovh2'), /120 staging would still run on ovh2/],
    ['the approver loses her role', () => world.config.people['nina']!.roles.splice(0), /nina may no longer approve/],
    [
      'the settings of a guest cannot be read',
      () => world.simulator.faults.onRequest({ method: 'GET', path: /\/104\/config/, times: 1000 }, unreadable),
      /104 mongodb cannot be read/,
    ],
    [
      'read-only mode is switched on',
      () => world.alice.says('readonly on reason:"storage moves"').then(() => world.alice.reads('storage moves')),
      /read-only/i,
    ],
  ])('when %s', async (_, change, reason) => {
    await open();
    const card = await runWith('node update ovh4,ovh2', aptWorks, change);
    expect(card).toMatch(reason);
    expect(card).toContain('Stopped in part');
    expect(card).toContain('ovh4: 3 packages updated');
    expect(card).toContain('To go on with the rest: /pve node update ovh2');
    expect(world.writes()).toEqual([]);
  });
});

test('a reboot does not start a stopped copy that has got Start at boot since the approval', async () => {
  await open();
  const { config } = guest(115);
  Object.assign(config, { onboot: 0, net0: String(config['net0']).replace('.115/', '.104/') });
  expect(await runWith('node update ovh3', aptWorks, () => (config['onboot'] = 1))).toMatch(/not rebooted[\s\S]*115/);
  expect([reboots(), guest(115).running]).toEqual([[], false]);
});

test('the quorum is not taken from a node on which HA has begun to run a guest', async () => {
  const demo = demoWorld();
  const guests = demo.guests?.filter(({ node }) => node < 'ovh3');
  const ha = [{ sid: 'ct:104', state: 'ignored' } as const];
  const twoNodes = { ...demo, nodes: demo.nodes.slice(0, 2), guests, replication: [], haRules: [], ha };
  await open({ simulator: { world: twoNodes }, cluster: { house: {} } });
  const service = world.simulator.world.state.ha.resources.get('ct:104')!;
  const card = await runWith('node update ovh1 down:yes', aptWorks, () => (service.state = 'started'));
  expect(card).toContain('would reset within 60 s');
  expect(reboots()).toEqual([]);
});

test('a guest that can no longer run at home stays where it runs, and the others come home', async () => {
  await open();
  const card = await runWith('node update ovh2', isOff('ovh2'), () => addLocalBridge(104));
  expect(card).toContain('vmbr7');
  expect(card).toContain('node return ovh2');
  expect([guest(103).node, guest(104).node, guest(104).running]).toEqual(['ovh2', 'ovh1', true]);
  delete guest(104).config['net1'];
  await world.oscar.says('node return ovh2');
  await world.nina.clicks('Approve');
  await world.becomes('done', 'node return');
  expect(guest(104).node).toBe('ovh2');
});

test('a drain checks each guest before its own move, and its button goes on with the rest', async () => {
  await open();
  world.simulator.world.state.options.max_workers = 1;
  const moves = () => world.writes().filter((call) => call.endsWith('/migrate'));
  const card = await runWith(
    'node drain ovh1',
    () => moves().length > 0,
    () => addLocalBridge(117),
  );
  expect(card).toMatch(/Stopped in part[\s\S]*vmbr7[\s\S]*Not begun: .*117/);
  expect([guest(117).node, guest(117).running]).toEqual(['ovh1', true]);
  delete guest(117).config['net1'];
  await world.oscar.clicks('Go on with the rest');
  await world.nina.clicks('Approve');
  await world.becomes('done', 'node drain');
  expect(guest(117).node).not.toBe('ovh1');
});

test('in a plan over many guests, one with a new danger is left out', async () => {
  await open();
  for (const vmid of [101, 110, 120]) guest(vmid).config['onboot'] = 0;
  // The change of the first guest is the moment at which the second gets the address of 104.
  const giveAddress = () => {
    guest(110).config['net0'] = String(guest(110).config['net0']).replace('.110/', '.104/');
  };
  guest(101).config = new Proxy(guest(101).config, {
    get(config, key) {
      if (world.writes().length > 0) giveAddress();
      return Reflect.get(config, key);
    },
  });
  await world.oscar.says('rules fix rule:onboot');
  await world.oscar.runsIt();
  await world.oscar.reads('Address conflict', '[Go on with the rest]');
  expect([101, 110, 120].map((vmid) => guest(vmid).config['onboot'])).toEqual([1, 0, 1]);
});

describe('a maintenance window that ends at 10:40', () => {
  const config = { policy: { directory: join(import.meta.dirname, '../window') } };
  const windowEnds = () => {
    for (const clock of [world.clock, world.tasks]) clock.passes(31 * 60_000);
  };

  test('is named by a plan that would outlast it, and by no other', async () => {
    await open({ config });
    await world.oscar.says('node update all');
    const [aboveButtons] = (await world.oscar.seesRequest('update 4 nodes')).split('[Approve]');
    expect(aboveButtons).toMatch(/window ends: from 10:40 \S+, policy site.hours forbids this.*would stop/);
    await world.oscar.says('node drain ovh2');
    expect(await world.oscar.seesRequest('drain node ovh2')).not.toContain('window');
  });

  test('stops an update before its next part', async () => {
    await open({ config });
    expect(await runWith('node update ovh4,ovh2', aptWorks, windowEnds)).toContain('No interruptions after 10:40');
    expect(world.writes()).toEqual([]);
  });
});

test('guests that went down with their node are started again, also when the approval no longer counts', async () => {
  await open();
  guest(120).config['onboot'] = 0;
  const card = await runWith('node reboot ovh4 down:yes', isOff('ovh4'), () =>
    world.config.people['nina']!.roles.splice(0),
  );
  expect(card).toContain('Rebooted');
  expect(guest(120).running).toBe(true);
});
