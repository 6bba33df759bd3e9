import { expect, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import { replicationStateOn } from '../../../adapters/simulator/cluster/replication.ts';
import { addCeph, cephOf, setCephDisk } from '../../../adapters/simulator/systems/ceph.ts';
import { offerPackage, packagesOf } from '../../../adapters/simulator/systems/packages.ts';
import type { World, WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { approve } from './approve.ts';
import { places, reboots } from './places-and-reboots.ts';

let world: World;
async function open(options: WorldOptions = {}): Promise<void> {
  world = await openTestWorld({ ssh: true, ...options, simulator: { speed: 1000, ...options.simulator } });
}

const packages = (node: string) => packagesOf(world.simulator.world, node);
const effects = (kind: string) => world.simulator.effects.all.filter((effect) => effect.kind === kind);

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
test('on 8.4 four nodes are updated with one approval, and after the third has failed a button goes on', async () => {
  await open({ pve: '8.4' });
  world.guest(115)!.config['onboot'] = 0;
  const before = places(world);
  packages('ovh3').failsOnce = 'download';
  packages('ovh2').editedConfigs = ['/etc/ssl/openssl.cnf'];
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
  await world.oscar.clicks('Return ovh3');
  await world.nina.clicks('Approve', 'return node ovh3');
  await world.oscar.reads('Returned: ovh3');
  expect(places(world)).toEqual(before);

  for (const node of ['ovh3', 'ovh4'])
    packages(node).needrestart = { services: ['cron.service'], oldMicrocode: false, failed: null };
  await world.oscar.clicks('Go on with the rest');
  await world.nina.clicks('Approve', 'update 2 nodes');
  const done = await world.oscar.reads('Updated: 2 nodes');
  expect(done).toContain('ovh4: 3 packages updated, no reboot');
  expect(done).toMatch(/(?<!ovh3, )ovh4: old libraries are still in use by cron/);
  delete packages('ovh4').needrestart;
  expect(reboots(world)).toEqual(['ovh1', 'ovh2', 'ovh3']);
  expect(places(world)).toEqual(before);
  await world.oscar.says('update list');
  await world.oscar.reads('Up to date: cluster off');
});

test('Stop lets dpkg end, and neither reboots that node nor begins the next', async () => {
  await open();
  world.tasks.hold(() => effects('update.install').length > 0);
  await approve(world, 'node update ovh2 ovh3', 'update 2 nodes');
  await reaches('install-ovh2', 'intent');
  await world.oscar.clicks('Stop here');
  await world.oscar.reads('Stopping', 'ovh2: installing');
  world.tasks.release();
  const card = await world.oscar.reads('Stopped in part', 'ovh2: 5 packages updated, reboot still due');
  expect(card).toContain('To go on with the rest: /pve node update ovh2,ovh3');
  expect(reboots(world)).toEqual([]);
  expect(effects('update.install')).toHaveLength(1);
});

test('a guest that the plan does not name keeps its node from rebooting, and node return brings the others home', async () => {
  await open();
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
  await world.oscar.clicks('Return ovh3');
  await world.nina.clicks('Approve', 'return node ovh3');
  await world.oscar.reads('Returned: ovh3');
  expect(world.guest(110)).toMatchObject({ node: 'ovh3', running: true });
});

test('a planned reboot raises no alarm, but a node that does not come back does, and the next is not touched', async () => {
  await open({ watch: true });
  await world.polls();
  packages('ovh2').rebootFault = 'stays-off';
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
  expect(effects('update.install')).toHaveLength(1);
});

test('a node that comes back without a bridge gets no guest', async () => {
  await open();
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
  await open();
  world.tasks.hold(() => effects('update.install').length > 0);
  await approve(world, 'node update ovh1,ovh2 reboot:no', 'update 2 nodes');
  await reaches('install-ovh1', 'intent');
  await world.simulator.unplug('ovh4');
  world.tasks.release();
  await reaches('install-ovh1', 'done');
  await timePassesUntilItFails();
  await world.oscar.reads('FAILED in part', 'ovh4 is unreachable', 'ovh2: not begun');
  expect(effects('update.install')).toHaveLength(1);
});

test('the next node waits for Ceph, also while its state is unknown, for the master of HA and for replication', async () => {
  await open();
  const { world: cluster } = world.simulator;
  addCeph(cluster);
  world.tasks.hold(() => effects('update.install').length > 0);
  await approve(world, 'node update ovh1,ovh2 reboot:no', 'update 2 nodes');
  await reaches('install-ovh1', 'intent');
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
  expect(effects('update.install')).toHaveLength(1);
  replication.set('103-0', working);
  await world.oscar.reads('Updated, reboot still DUE: 2 nodes');
});

test('packages that change after the approval are not installed', async () => {
  await open();
  world.tasks.hold(() => effects('update.install').length > 0);
  await approve(world, 'node update ovh4,ovh2', 'update 2 nodes');
  await reaches('install-ovh4', 'intent');
  offerPackage(packages('ovh2'), { name: 'curl', from: '1', to: '2', security: true });
  world.tasks.release();
  await world.oscar.reads('FAILED in part', 'the packages have changed since the approval', 'ovh4: 3 packages updated');
  expect(effects('update.install')).toHaveLength(1);
});

test('a reboot that turns out not to be due is left out, and the guests come home', async () => {
  await open();
  const before = places(world);
  world.tasks.hold(() => effects('update.install').length > 0);
  await approve(world, 'node update ovh2', 'update node ovh2');
  await reaches('install-ovh2', 'intent');
  packages('ovh2').pinnedKernel = packages('ovh2').runningKernel;
  world.tasks.release();
  await world.oscar.reads('Updated: ovh2', 'ovh2: 5 packages updated, no reboot');
  expect([reboots(world), places(world)]).toEqual([[], before]);
});

test('the refusal of a major version has a button that runs the checker of Proxmox', async () => {
  await open({ pve: '8.4' });
  offerPackage(packages('ovh4'), { name: 'pve-manager', from: '8.4.21', to: '9.2.11', security: false });
  packages('ovh4').checker.failures = ['systemd-boot meta-package installed'];
  await world.oscar.says('node update all');
  await world.oscar.reads('No node was updated', 'that upgrade is done by hand');
  expect((await world.store.searchAudit({ limit: 100 })).map(({ kind }) => kind)).toContain('not-planned');
  await world.oscar.clicks('Run the checker on ovh4');
  await world.oscar.reads('NOT ready for the next major version: ovh4, 1 failure', 'FAIL: systemd-boot');
});

test('a node that is not reached, or whose repository is down, is not up to date', async () => {
  await open();
  for (const node of ['ovh1', 'ovh2', 'ovh3']) packages(node).offered.install = [];
  packages('ovh2').repositoryFault = 'down';
  packages('ovh3').lacksSecurityRepository = true;
  await world.simulator.unplug('ovh4');
  await world.oscar.says('update list');
  const card = await world.oscar.reads('Updates UNKNOWN on ovh2, ovh4; Debian repository NOT found on ovh3');
  expect(card).toMatch(/ovh2: repository \S+ \S+ is DOWN/);
  expect(card).toContain('ovh4: not checked, it is unreachable');
});

test('a single host names the guests that go down, and starts them again', async () => {
  const spec = demoWorld('9.2');
  const guests = spec.guests
    ?.filter(({ node }) => node === 'ovh1')
    .map((guest) => ({ ...guest, onboot: guest.vmid !== 102 }));
  const { cluster: _, ...alone } = {
    ...spec,
    nodes: spec.nodes.slice(0, 1),
    guests,
    replication: [],
    ha: [],
    haRules: [],
    backupJobs: [],
  };
  await open({ simulator: { world: alone } });
  const before = places(world);
  await world.oscar.says('node update all down:no');
  await world.oscar.reads('ovh1 cannot reboot', 'There is no other node', 'add down:yes');
  expect(await approve(world, 'node update all', 'update node ovh1')).toContain(
    'Offline while ovh1 reboots: 101 proxy',
  );
  await world.oscar.reads('Updated: ovh1', 'rebooted');
  expect(places(world)).toEqual(before);
  expect(world.writes().filter((call) => call.endsWith('/start'))).toEqual(['POST /nodes/ovh1/lxc/102/status/start']);
  expect(world.oscar.sees().join()).not.toMatch(/quorum|\bHA\b|replication|Ceph|none of them moves/);
});

test('the maintenance of a node that comes back is never posted, also where monitoring sees its end after the run', async () => {
  await open({ watch: true });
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
