import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import { homeLabWorld } from '../../../adapters/simulator/cluster/site-worlds.ts';
import type { WorldSpec } from '../../../adapters/simulator/cluster/types.ts';
import { packagesOf } from '../../../adapters/simulator/systems/packages.ts';
import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

let world: World;

async function open(spec?: WorldSpec): Promise<void> {
  const cluster = spec && { house: {} };
  world = await openTestWorld({ ssh: true, cluster, simulator: { speed: 1000, world: spec } });
  await world.polls();
  // What is found soon after the start of monitoring is not posted anyway.
  await timePasses(20, 20);
}

async function timePasses(minutes: number, minutesPerPoll = 1): Promise<void> {
  for (let passed = 0; passed < minutes; passed += minutesPerPoll) {
    world.clock.passes(minutesPerPoll * 60_000);
    world.tasks.passes(minutesPerPoll * 60_000);
    await world.bot.poller.poll('off');
    await world.bot.incidents.tick();
  }
  await world.bot.outbox.settled();
}

async function approve(command: string, title: string): Promise<void> {
  await world.oscar.says(command);
  await world.nina.clicks('Approve', title);
}

const isOff = (node: string) => !world.simulator.world.node(node).powered;
const goesOff = (node: string) => world.slack.waitFor(() => isOff(node), `${node} to go off`);
const alerts = async (key: string) => (await world.store.incidents({})).filter((alert) => alert.key === key);
const posted = () => world.oscar.sees().join('\n');

async function drain(): Promise<void> {
  await open();
  await approve('node drain ovh2', 'drain node ovh2');
  await world.oscar.reads('Empty, safe to switch off: ovh2');
  await timePasses(1, 0.5);
}

test('an emptied node that loses power is posted, but wakes nobody', async () => {
  await drain();
  await world.simulator.unplug('ovh2');
  await timePasses(5);
  await world.oscar.seesAlert('node-lost', 'ovh2', 'No guest ran there');
  await timePasses(60, 20);
  expect(await alerts('node/ovh2')).toMatchObject([{ state: 'open', severity: 'error', reminders: 0 }]);
});

test('an emptied node that loses power while it installs updates is posted', async () => {
  await drain();
  const packages = packagesOf(world.simulator.world, 'ovh2');
  packages.installMs = toMs(DAY);
  await approve('node update ovh2', 'update node ovh2');
  await world.slack.waitFor(() => packages.installations.size > 0, 'the installation');
  await world.simulator.unplug('ovh2');
  await timePasses(5);
  const [alert] = await alerts('node/ovh2');
  expect([alert?.severity, alert?.held]).toEqual(['error', undefined]);
  await world.oscar.seesAlert('node-lost', 'ovh2');
});

test('a node in maintenance that loses power with a guest on it is critical', async () => {
  await drain();
  world.guest(104)!.node = 'ovh2';
  await timePasses(1);
  await world.simulator.unplug('ovh2');
  await timePasses(5);
  await world.oscar.seesAlert('node-lost', 'ovh2', '104 mongodb', 'critical');
});

test('an emptied node that was shut down for a repair stays a notice all night', async () => {
  await drain();
  await approve('node shutdown ovh2', 'shut down node ovh2');
  await goesOff('ovh2');
  await timePasses(5);
  await timePasses(8 * 60, 4 * 60);
  const [alert] = await alerts('node/ovh2');
  expect(alert).toMatchObject({ state: 'open', severity: 'notice' });
  expect(alert?.news.map(({ text }) => text).join()).toContain('Node shut down cleanly: ovh2');
});

test('an emptied node that is not back from its reboot is critical, until it is back in its maintenance', async () => {
  await drain();
  packagesOf(world.simulator.world, 'ovh2').rebootFault = 'stays-off';
  await approve('node reboot ovh2', 'reboot node ovh2');
  await goesOff('ovh2');
  await timePasses(14, 2);
  expect(await alerts('node/ovh2')).toMatchObject([{ severity: 'notice' }]);
  await timePasses(2);
  await world.oscar.reads('NOT BACK: ovh2');
  expect(await alerts('node/ovh2')).toMatchObject([{ severity: 'critical' }]);
  world.simulator.mendFailedBoot('ovh2');
  await world.oscar.reads('Rebooted: ovh2');
  await timePasses(2, 0.5);
  await timePasses(60, 20);
  expect((await alerts('node/ovh2')).map(({ reminders }) => reminders)).not.toContain(1);
});

test.each([
  ['node reboot pve down:yes', 'reboot node pve', 'Rebooted: pve'],
  ['node update pve down:yes reboot:yes', 'update node pve', 'Updated: pve'],
])('a single host that boots for 5 minutes after %s raises no alarm', async (command, title, result) => {
  await open(homeLabWorld());
  packagesOf(world.simulator.world, 'pve').rebootFault = 'stays-off';
  await approve(command, title);
  await goesOff('pve');
  await timePasses(5);
  expect(await alerts('blind')).toMatchObject([{ held: expect.stringContaining('planned: pve') }]);
  world.simulator.mendFailedBoot('pve');
  await world.oscar.reads(result);
  await timePasses(3);
  expect(await alerts('blind')).toMatchObject([{ state: 'resolved' }]);
  expect(posted()).not.toMatch(/NO ANSWER|answers again|Shutdown started/);
});

test('a single host that is not back 15 minutes after its reboot is critical', async () => {
  await open(homeLabWorld());
  packagesOf(world.simulator.world, 'pve').rebootFault = 'stays-off';
  await approve('node reboot pve down:yes', 'reboot node pve');
  await goesOff('pve');
  await timePasses(16);
  await world.oscar.reads('NOT BACK: pve');
  expect(await alerts('blind')).toMatchObject([{ state: 'open', severity: 'critical' }]);
});

/** Without HA, only the task `stopall` tells a reboot from a loss, and the other nodes do not hear of it. */
async function rebootUnannounced(): Promise<void> {
  await open({ ...demoWorld(), ha: [], haRules: [] });
  packagesOf(world.simulator.world, 'ovh4').rebootFault = 'stays-off';
  await approve('node reboot ovh4 down:yes', 'reboot node ovh4');
  await goesOff('ovh4');
  for (const task of world.simulator.tasks.of('ovh4'))
    if (task.type === 'stopall') Object.assign(task, { type: 'srvstop' });
  await timePasses(3, 0.25);
}

test('a node that the bot reboots is not called unreachable, although the others missed its shutdown', async () => {
  await rebootUnannounced();
  expect(await alerts('node/ovh4')).toMatchObject([{ held: expect.stringContaining('planned: ovh4') }]);
  world.simulator.mendFailedBoot('ovh4');
  await world.oscar.reads('Rebooted: ovh4');
  await timePasses(3);
  expect(await alerts('node/ovh4')).toMatchObject([{ state: 'resolved' }]);
  expect(posted()).not.toMatch(/UNREACHABLE|Resolved: ovh4/);
});

test('such a node is critical if it is not back 15 minutes after its reboot', async () => {
  await rebootUnannounced();
  await timePasses(14, 2);
  await world.oscar.reads('ovh4', 'critical');
});

test.each([true, false])('the reboot of one of two nodes raises no alarm (drained first: %s)', async (drains) => {
  const spec = demoWorld();
  const guests = spec.guests?.filter(({ vmid }) => vmid === 102).map((guest) => ({ ...guest, node: 'ovh2' }));
  await open({ ...spec, nodes: spec.nodes.slice(0, 2), guests, replication: [], ha: [], haRules: [], backupJobs: [] });
  if (drains) {
    await approve('node drain ovh2', 'drain node ovh2');
    await world.oscar.reads('Empty, safe to switch off: ovh2', 'the cluster has no quorum');
  }
  packagesOf(world.simulator.world, 'ovh2').rebootFault = 'stays-off';
  await approve('node reboot ovh2', 'reboot node ovh2');
  await goesOff('ovh2');
  await timePasses(5);
  expect(posted()).not.toMatch(/Quorum LOST|NO quorum|Must NOT go off|critical|Shutdown started/);
  expect(world.guest(102)).toMatchObject({ node: 'ovh1', running: true });
});

test('the quorum that two nodes lose by an approved update raises no alarm', async () => {
  const spec = demoWorld();
  const guests = spec.guests?.filter(({ node }) => node === 'ovh1');
  await open({ ...spec, nodes: spec.nodes.slice(0, 2), guests, replication: [], ha: [], haRules: [], backupJobs: [] });
  packagesOf(world.simulator.world, 'ovh2').rebootFault = 'stays-off';
  await approve('node update ovh2', 'update node ovh2');
  await goesOff('ovh2');
  await timePasses(5);
  expect(posted()).not.toMatch(/Quorum LOST|NO quorum/);
  await timePasses(12, 2);
  await world.oscar.reads('quorum', 'critical');
});

/** The bot goes down while ovh2 boots, and is started again 20 minutes later. */
async function missReboot({ comesBack }: { readonly comesBack: boolean }): Promise<void> {
  await drain();
  packagesOf(world.simulator.world, 'ovh2').rebootFault = 'stays-off';
  await approve('node reboot ovh2', 'reboot node ovh2');
  await goesOff('ovh2');
  await timePasses(4, 2);
  await world.restart(async () => {
    world.clock.passes(20 * 60_000);
    world.tasks.passes(20 * 60_000);
    if (!comesBack) return;
    world.simulator.mendFailedBoot('ovh2');
    await world.slack.waitFor(() => !isOff('ovh2'), 'ovh2 to boot');
  });
  await world.bot.incidents.tick();
  await timePasses(0.1, 0.1);
}

const everSaid = async () =>
  (await world.store.incidents({})).flatMap(({ news }) => news.map(({ text }) => text)).join();

test('a node that came back while the bot was down is not called NOT BACK', async () => {
  await missReboot({ comesBack: true });
  await world.oscar.reads('Rebooted: ovh2');
  await timePasses(3);
  expect(await everSaid()).not.toContain('NOT BACK');
  expect((await alerts('node/ovh2')).map(({ severity }) => severity)).not.toContain('critical');
});

test('a node that is still away when the bot returns is critical after the first check', async () => {
  await missReboot({ comesBack: false });
  expect(await alerts('node/ovh2')).toMatchObject([{ severity: 'critical' }]);
  await world.oscar.reads('NOT BACK: ovh2');
});
