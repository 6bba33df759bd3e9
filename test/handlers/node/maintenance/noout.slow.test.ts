import { expect, test } from 'vitest';
import { setCephDaemon } from '../../../../adapters/simulator/systems/ceph.ts';
import {
  approve,
  approveAndHoldInApt,
  ceph,
  failsInTimeAfter,
  hasNoout,
  openWithCeph,
  packages,
} from '../maintenance-world.ts';

test('noout that somebody sets after the approval stays, and a node with its old kernel is not updated', async () => {
  const { world } = await openWithCeph();
  packages(world, 'ovh3').rebootFault = 'old-kernel';
  await approveAndHoldInApt(world, 'node update ovh4,ovh3,ovh2', 'update 3 nodes');
  ceph(world).flags.add('noout');
  world.tasks.release();
  await world.oscar.reads('FAILED', 'ovh3 runs kernel 6.17.4-2-pve, not the planned 6.17.9-1-pve', 'ovh2: not begun');
  expect([hasNoout(world), world.guest(110)!.node]).toEqual([true, 'ovh3']);
});

test('noout that somebody asks for during the turn stays, also when the run is stopped', async () => {
  const { world } = await openWithCeph();
  await approveAndHoldInApt(world, 'node update ovh3', 'update node ovh3');
  await world.oscar.says('ceph noout for:2h');
  await world.oscar.runsIt('Ceph noout');
  await world.oscar.reads('Ceph noout is set for 2 h');
  await world.oscar.clicks('Stop here', 'ovh3');
  await world.oscar.reads('Stopping');
  world.tasks.release();
  await world.oscar.reads('Stopped', 'reboot still due');
  expect(hasNoout(world)).toBe(true);
});

test('noout is unset also if the node does not come back', async () => {
  const { world, nooutAtReboots } = await openWithCeph();
  packages(world, 'ovh3').rebootFault = 'stays-off';
  await approve(world, 'node update ovh3', 'update node ovh3');
  await world.slack.waitFor(() => !world.simulator.world.node('ovh3').powered, 'ovh3 to go off');
  await failsInTimeAfter(world, 'node update', 'install-ovh3');
  expect([nooutAtReboots, hasNoout(world)]).toEqual([[true], false]);
});

test('node reboot holds noout too, warns of another kernel, and fails where a metadata server stays away', async () => {
  const { world, nooutAtReboots } = await openWithCeph();
  world.simulator.world.onPowerCommand.push(() =>
    setCephDaemon(world.simulator.world, 'mds.ovh3', nooutAtReboots.length <= 1),
  );
  packages(world, 'ovh3').kernels.push('6.17.9-1-pve');
  packages(world, 'ovh3').rebootFault = 'old-kernel';
  packages(world, 'ovh3').missingModule = { name: 'drbd', because: 'no-headers' };
  expect(await approve(world, 'node reboot ovh3 down:yes', 'reboot node ovh3')).toContain('without drbd');
  await world.oscar.reads('Rebooted: ovh3', 'not the planned 6.17.9-1-pve', 'started by the boot: 115 matomo');
  // Uptimes are whole seconds. A boot in the last two would pass for the next one, and no real node is back so soon.
  for (const clock of [world.clock, world.tasks]) clock.passes(10_000);
  await approve(world, 'node reboot ovh3 down:yes', 'reboot node ovh3');
  await world.slack.waitFor(() => nooutAtReboots.length === 2, 'the second reboot');
  await failsInTimeAfter(world, 'node reboot', 'start-115');
  await world.oscar.reads('FAILED', 'only 2 of its 3 metadata servers up');
  expect([nooutAtReboots, hasNoout(world)]).toEqual([[true, true], false]);
});
