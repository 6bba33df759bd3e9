import { expect, test } from 'vitest';
import { replicationStateOn } from '../../../adapters/simulator/cluster/replication.ts';
import { addCeph, cephOf, setCephDisk } from '../../../adapters/simulator/systems/ceph.ts';
import { offerPackage } from '../../../adapters/simulator/systems/packages.ts';
import type { World } from '../../support/fakes/bot-world.ts';
import {
  approve,
  approveAndHoldInApt,
  installs,
  openNodes,
  packages,
  places,
  reboots,
  returnByButton,
} from './maintenance-world.ts';

let world: World;

async function reaches(step: string, state: string): Promise<void> {
  const { id } = await world.request('node update');
  const isThere = async () => (await world.store.steps(id)).some((row) => row.name === step && row.state === state);
  await world.slack.waitFor(isThere, `${step} to be ${state}`);
}

async function timePasses(minutes: number): Promise<void> {
  world.clock.passes(minutes * 60_000);
  world.tasks.passes(minutes * 60_000);
  await world.bot.poller.poll('off');
  await world.bot.incidents.tick();
}

async function waitsBecause(reason: string, meanwhile?: () => void): Promise<void> {
  const look = () => {
    meanwhile?.();
    world.clock.passes(10_000);
    return world.oscar.sees().join();
  };
  await expect.poll(look, { interval: 100, timeout: 20_000 }).toContain(reason);
}

/** A gate counts from when the run comes to it, which no row shows. */
async function timePassesUntilItFails(): Promise<void> {
  await expect
    .poll(async () => {
      world.clock.passes(5 * 60_000);
      return (await world.request('node update')).state;
    })
    .toBe('failed');
}

// The story of the demo does the same on 9.2.
test('on 8.4, node update all needs one approval, stops at the first failure, and can go on with the rest', async () => {
  world = await openNodes({ pve: '8.4' });
  world.guest(115)!.config['onboot'] = 0;
  const before = places(world);
  packages(world, 'ovh3').failsOnce = 'download';
  packages(world, 'ovh2').editedConfigs = ['/etc/ssl/openssl.cnf'];
  await world.oscar.says('update list');
  await world.oscar.reads('18 updates (4 security) for 4 nodes');
  const plan = await approve(world, 'node update all', 'update 4 nodes');
  expect(plan).toContain('1. ovh1: 5 updates (1 security), reboot for kernel');
  expect(plan).toContain('4. ovh4: 3 updates (1 security), no reboot.');
  expect(plan).toContain('Installing the packages cannot be undone.');
  const [aboveButtons] = plan.split('[Approve]');
  expect(aboveButtons).toContain('Bascule will reboot up to 3 nodes, one after the other.');
  expect(plan).toContain('moves 4 guests away and back.');
  expect(aboveButtons).toContain('Takes: roughly 1 h 10 min');
  expect(aboveButtons).toContain('⚠️ Offline twice, at worst for about ');
  await reaches('end-ovh1', 'done');
  await reaches('end-ovh2', 'done');

  const failed = await world.oscar.reads('[Go on with the rest]', 'FAILED', 'update 4 nodes', 'Connection timed out');
  expect(failed).toContain('ovh2: 5 packages updated, rebooted');
  expect(failed).toContain('ovh3: installation failed, no package was changed');
  expect(failed).toContain('ovh4: not begun');
  expect(failed).toContain('ovh2 keeps its own /etc/ssl/openssl.cnf');
  expect(reboots(world)).toEqual(['ovh1', 'ovh2']);
  await returnByButton(world, 'ovh3');
  expect(places(world)).toEqual(before);

  for (const node of ['ovh3', 'ovh4'])
    packages(world, node).needrestart = { services: ['cron.service'], oldMicrocode: false, failed: null };
  await world.oscar.clicks('Go on with the rest');
  await world.nina.clicks('Approve', 'update 2 nodes');
  const done = await world.oscar.reads('Updated: 2 nodes');
  expect(done).toContain('ovh4: 3 packages updated, no reboot');
  expect(done).toMatch(/(?<!ovh3, )ovh4: old libraries are still in use by cron/);
  delete packages(world, 'ovh4').needrestart;
  expect(reboots(world)).toEqual(['ovh1', 'ovh2', 'ovh3']);
  expect(places(world)).toEqual(before);
  await world.oscar.says('update list');
  await world.oscar.reads('Up to date: cluster off');
});

test('Stop lets dpkg end, and neither reboots that node nor begins the next', async () => {
  world = await openNodes();
  await approveAndHoldInApt(world, 'node update ovh2 ovh3', 'update 2 nodes');
  await world.oscar.clicks('Stop here');
  await world.oscar.reads('Stopping', 'ovh2: installing');
  world.tasks.release();
  const card = await world.oscar.reads('Stopped in part', 'ovh2: 5 packages updated, reboot still due');
  expect(card).toContain('To go on with the rest: /pve node update ovh2,ovh3');
  expect(reboots(world)).toEqual([]);
  expect(installs(world)).toBe(1);
});

test('a guest that the plan does not name keeps its node from rebooting, and node return brings the others home', async () => {
  world = await openNodes();
  world.guest(115)!.config['onboot'] = 0;
  world.tasks.hold(() => world.guest(110)!.node !== 'ovh3');
  await approve(world, 'node update ovh3', 'update node ovh3');
  await world.slack.waitFor(() => world.guest(110)!.node !== 'ovh3', '110 to leave');
  world.guest(115)!.running = true;
  world.tasks.release();
  await reaches('check-ovh3', 'intent');
  await timePassesUntilItFails();
  await world.oscar.reads('FAILED in part', '115 matomo still on ovh3', 'its guests are not all back');
  expect(reboots(world)).toEqual([]);
  await returnByButton(world, 'ovh3');
  expect(world.guest(110)).toMatchObject({ node: 'ovh3', running: true });
});

test('a planned reboot raises no alarm, but a node that does not come back does, and the next is not touched', async () => {
  world = await openNodes({ watch: true });
  await world.polls();
  packages(world, 'ovh2').rebootFault = 'stays-off';
  // What is found soon after the start of monitoring is not posted anyway.
  await timePasses(20);
  // A real drain lasts for several polls.
  world.tasks.hold(() => reboots(world).length > 0);
  await approve(world, 'node update ovh2,ovh3', 'update 2 nodes');
  await reaches('reboot-ovh2', 'intent');
  await timePasses(0.25);
  await timePasses(0.25);
  world.tasks.release();
  await world.slack.waitFor(() => !world.simulator.world.node('ovh2').powered, 'ovh2 to go off');
  const alertsOfNode = async () =>
    (await world.store.incidents({ states: ['open'] })).filter(({ key }) => key === 'node/ovh2');
  await timePasses(2);
  await timePasses(2);
  expect(await alertsOfNode()).toMatchObject([{ held: expect.stringContaining('planned: ovh2 is being updated') }]);
  expect(world.oscar.sees().join('\n')).not.toMatch(/UNREACHABLE|Failover|in maintenance/);
  await timePasses(12);
  await world.slack.waitFor(() => /NOT BACK: ovh2|did not come back/.test(world.oscar.sees().join()), 'the alert');
  expect(await alertsOfNode()).toMatchObject([{ severity: 'critical' }]);
  await timePasses(16);
  const card = await world.oscar.reads('[Return ovh2]', 'ovh2: 5 packages updated, not seen back from its reboot');
  expect(card).toContain('ovh3: not begun');
  expect(installs(world)).toBe(1);
});

test('a node that comes back without a bridge gets no guest', async () => {
  world = await openNodes();
  world.tasks.hold(() => !world.simulator.world.node('ovh2').powered);
  await approve(world, 'node update ovh2', 'update node ovh2');
  await world.slack.waitFor(() => !world.simulator.world.node('ovh2').powered, 'ovh2 to go off');
  world.simulator.world.node('ovh2').bridges = [];
  world.tasks.release();
  await reaches('reboot-ovh2', 'done');
  await timePassesUntilItFails();
  await world.oscar.reads('FAILED in part', 'ovh2 is up, but without network vmbr0', 'from the boot menu of ovh2');
  expect([103, 104].map((vmid) => world.guest(vmid)!.node)).toEqual(['ovh3', 'ovh1']);
});

test('a node that is lost during the turn of another keeps the next from being updated', async () => {
  world = await openNodes();
  await approveAndHoldInApt(world, 'node update ovh1,ovh2 reboot:no', 'update 2 nodes');
  await world.simulator.unplug('ovh4');
  world.tasks.release();
  await reaches('install-ovh1', 'done');
  await timePassesUntilItFails();
  await world.oscar.reads('FAILED in part', 'ovh4 is unreachable', 'ovh2: not begun');
  expect(installs(world)).toBe(1);
});

test('the next node waits for Ceph, also while its state is unknown, for the master of HA and for replication', async () => {
  world = await openNodes();
  const { world: cluster } = world.simulator;
  addCeph(cluster);
  await approveAndHoldInApt(world, 'node update ovh1,ovh2 reboot:no', 'update 2 nodes');
  setCephDisk(cluster, 'down');
  world.tasks.release();
  await waitsBecause('Not all placement groups of Ceph');
  // Each trouble begins before the last one ends.
  cephOf(cluster).hosts = [];
  await waitsBecause('The state of Ceph is unknown');
  world.tasks.hold();
  await waitsBecause('HA has no working master', () => world.tasks.passes(60_000));
  const { replication } = cluster.node('ovh2');
  const working = replicationStateOn(cluster.node('ovh2'), '103-0');
  replication.set('103-0', { ...working, failCount: 4, lastTry: world.tasks.now() / 1000 + 86_400 });
  setCephDisk(cluster, 'ok');
  addCeph(cluster);
  world.tasks.release();
  await waitsBecause('Replication fails: 103-0');
  expect(installs(world)).toBe(1);
  replication.set('103-0', working);
  await world.oscar.reads('Updated, reboot still DUE: 2 nodes');
});

test('packages that change after the approval are not installed', async () => {
  world = await openNodes();
  await approveAndHoldInApt(world, 'node update ovh4,ovh2', 'update 2 nodes');
  offerPackage(packages(world, 'ovh2'), { name: 'curl', from: '1', to: '2', security: true });
  world.tasks.release();
  await world.oscar.reads('FAILED in part', 'the packages have changed since the approval', 'ovh4: 3 packages updated');
  expect(installs(world)).toBe(1);
});

test('the maintenance of a node that comes back is never posted, also where monitoring sees its end after the run', async () => {
  world = await openNodes({ watch: true });
  await world.polls();
  await timePasses(20);
  world.tasks.hold(() => reboots(world).length > 0);
  await approve(world, 'node update ovh2', 'update node ovh2');
  await reaches('reboot-ovh2', 'intent');
  await timePasses(0.25);
  await timePasses(0.25);
  world.tasks.release();
  await world.oscar.reads('Updated: ovh2');
  await world.bot.incidents.tick();
  for (let polls = 0; polls < 4; polls++) await timePasses(0.25);
  await world.settled();
  const alerts = (await world.store.incidents({})).filter(({ key }) => key === 'node/ovh2');
  expect(alerts).toMatchObject([{ state: 'resolved', held: expect.stringContaining('planned') }]);
});
