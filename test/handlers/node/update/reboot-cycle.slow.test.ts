import { expect, test } from 'vitest';
import { addCeph, cephOf, setCephDisk } from '../../../../adapters/simulator/systems/ceph.ts';
import { packagesOf } from '../../../../adapters/simulator/systems/packages.ts';
import { installReleased } from '../../../compatibility/node-programs/install.ts';
import { hasHistory } from '../../../compatibility/node-programs/programs.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { approve } from '../approve.ts';

/** What `node update` and `node reboot` do around a reboot, in a cluster with Ceph. */

let world: World;
/** Whether noout was set, for each reboot. */
let nooutAtReboots: boolean[];

const ceph = () => cephOf(world.simulator.world);
const hasNoout = () => ceph().flags.has('noout');
const packages = (node: string) => packagesOf(world.simulator.world, node);
const installs = () => world.simulator.effects.count('update.install');

async function open(atReboot?: () => void): Promise<void> {
  world = await openTestWorld({ ssh: true, simulator: { speed: 1000 } });
  addCeph(world.simulator.world);
  nooutAtReboots = [];
  world.simulator.world.onPowerCommand.push(() => {
    nooutAtReboots.push(hasNoout());
    atReboot?.();
  });
}

async function approveAndHoldInApt(command: string, title: string): Promise<string> {
  world.tasks.hold(() => installs() > 0);
  const card = await approve(world, command, title);
  await world.slack.waitFor(() => installs() > 0, 'apt to begin');
  return card;
}

async function failsInTimeAfter(command: string, step: string): Promise<void> {
  const { id } = await world.request(command);
  const isDone = async () => (await world.store.steps(id)).some(({ name, state }) => name === step && state === 'done');
  await world.slack.waitFor(isDone, step);
  const stateLater = async () => {
    world.clock.passes(5 * 60_000);
    return (await world.request(command)).state;
  };
  await expect.poll(stateLater, { interval: 200 }).toBe('failed');
}

test('a node is emptied before apt, has noout for its turn, and names the guest that its boot starts', async () => {
  await open();
  const plan = await approveAndHoldInApt('node update ovh3', 'update node ovh3');
  expect(plan).toContain('These stopped guests will start when ovh3 boots: 115 matomo');
  expect(world.guest(110)!.node).not.toBe('ovh3');
  world.tasks.release();
  await world.oscar.reads('Updated: ovh3', 'Off before, and started by the boot: 115 matomo');
  expect([nooutAtReboots, hasNoout()]).toEqual([[true], false]);
});

test('noout that somebody sets after the approval stays, and a node with its old kernel is not updated', async () => {
  await open();
  packages('ovh3').rebootFault = 'old-kernel';
  await approveAndHoldInApt('node update ovh4,ovh3,ovh2', 'update 3 nodes');
  ceph().flags.add('noout');
  world.tasks.release();
  await world.oscar.reads('FAILED', 'ovh3 runs kernel 6.17.4-2-pve, not the planned 6.17.9-1-pve', 'ovh2: not begun');
  expect([hasNoout(), world.guest(110)!.node]).toEqual([true, 'ovh3']);
});

test('noout that somebody asks for during the turn stays, also when the run is stopped', async () => {
  await open();
  await approveAndHoldInApt('node update ovh3', 'update node ovh3');
  await world.oscar.says('ceph noout for:2h');
  await world.oscar.runsIt('Ceph noout');
  await world.oscar.reads('Ceph noout is set for 2 h');
  await world.oscar.clicks('Stop here', 'ovh3');
  await world.oscar.reads('Stopping');
  world.tasks.release();
  await world.oscar.reads('Stopped', 'reboot still due');
  expect(hasNoout()).toBe(true);
});

test('a failed build and a warning of the boot loader stop the reboot until somebody has approved them', async () => {
  await open();
  packages('ovh3').missingModule = { name: 'r8125', because: 'build-fails' };
  packages('ovh3').loaderWarning = 'grub-install: error: disk not found';
  const dangers = ['ovh3 would boot without r8125', 'grub-install: error: disk not found'];
  expect(await approve(world, 'node update ovh3,ovh2', 'update 2 nodes')).not.toMatch(/r8125|grub/);
  await world.oscar.reads('Stopped', '[Finish ovh3]', ...dangers);
  expect([nooutAtReboots, hasNoout()]).toEqual([[], false]);
  await world.oscar.clicks('Finish ovh3');
  await world.oscar.seesRequest(...dangers);
  await world.nina.clicks('Approve', 'update node ovh3');
  await world.oscar.reads('Updated: ovh3', 'rebooted', '[Return ovh3]', ...dangers);
  await world.oscar.clicks('Return ovh3');
  await world.nina.clicks('Approve', 'return node ovh3');
  await world.oscar.reads('Returned: ovh3');
  expect(world.guest(110)).toMatchObject({ node: 'ovh3', running: true });
});

test('an OSD that does not come back ends the run, although all placement groups are clean', async () => {
  await open(() => (ceph().lostDaemon = 'osd'));
  await approve(world, 'node update ovh3,ovh2', 'update 2 nodes');
  await failsInTimeAfter('node update', 'back-ovh3');
  await world.oscar.reads('FAILED', 'only 5 of its 6 OSDs up', 'daemons of Ceph are not back', 'ovh2: not begun');
  expect([installs(), hasNoout()]).toEqual([1, false]);
});

test('noout is unset also if the node does not come back', async () => {
  await open();
  packages('ovh3').rebootFault = 'stays-off';
  await approve(world, 'node update ovh3', 'update node ovh3');
  await world.slack.waitFor(() => !world.simulator.world.node('ovh3').powered, 'ovh3 to go off');
  await failsInTimeAfter('node update', 'install-ovh3');
  expect([nooutAtReboots, hasNoout()]).toEqual([[true], false]);
});

test('no further node is begun while Ceph is at HEALTH_ERR, and a plain reboot names that', async () => {
  await open();
  await approveAndHoldInApt('node update ovh4,ovh3', 'update 2 nodes');
  setCephDisk(world.simulator.world, 'full');
  world.tasks.release();
  await failsInTimeAfter('node update', 'install-ovh4');
  await world.oscar.reads('FAILED', 'HEALTH_ERR (OSD_FULL)', 'ovh3: not begun');
  await world.oscar.says('node reboot ovh3 down:yes');
  await world.oscar.seesRequest('reboot', 'HEALTH_ERR (OSD_FULL)');
});

test.runIf(hasHistory)(
  'nodes with the program 1.8.0 and without ceph.noout are updated, and the cards say what is left out',
  async () => {
    await open();
    for (const node of ['ovh1', 'ovh2', 'ovh3']) {
      const agent = world.simulator.nodeProgram(node);
      installReleased('1.8.0', agent);
      agent.config = { ...agent.config!, verbs: agent.config!.verbs.filter((verb) => verb !== 'ceph.noout') };
    }
    expect(await approve(world, 'node update ovh3', 'update node ovh3')).toMatch(
      /noout is not set.*Not checked on ovh3/s,
    );
    await world.oscar.reads(
      'Updated: ovh3',
      'Not checked on ovh3: DKMS modules and boot loader',
      'bascule node update',
    );
    expect(nooutAtReboots).toEqual([false]);
  },
);

test('node reboot holds noout too, warns of another kernel, and fails where a metadata server stays away', async () => {
  await open(() => (ceph().lostDaemon = nooutAtReboots.length > 1 ? 'mds' : undefined));
  packages('ovh3').kernels.push('6.17.9-1-pve');
  packages('ovh3').rebootFault = 'old-kernel';
  packages('ovh3').missingModule = { name: 'drbd', because: 'no-headers' };
  expect(await approve(world, 'node reboot ovh3 down:yes', 'reboot node ovh3')).toContain('without drbd');
  await world.oscar.reads('Rebooted: ovh3', 'not the planned 6.17.9-1-pve', 'started by the boot: 115 matomo');
  // Uptimes are whole seconds. A boot in the last two would pass for the next one, and no real node is back so soon.
  for (const clock of [world.clock, world.tasks]) clock.passes(10_000);
  await approve(world, 'node reboot ovh3 down:yes', 'reboot node ovh3');
  await world.slack.waitFor(() => nooutAtReboots.length === 2, 'the second reboot');
  await failsInTimeAfter('node reboot', 'start-115');
  await world.oscar.reads('FAILED', 'only 2 of its 3 metadata servers up');
  expect([nooutAtReboots, hasNoout()]).toEqual([[true, true], false]);
});
