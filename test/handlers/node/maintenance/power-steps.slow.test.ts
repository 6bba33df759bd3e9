import { expect, test } from 'vitest';
import { replicationStateOn } from '../../../../adapters/simulator/cluster/replication.ts';
import { packagesOf } from '../../../../adapters/simulator/systems/packages.ts';
import { MINUTE, toMs, toSeconds } from '../../../../src/core/basics/time-units.ts';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { approve, openNodes } from '../maintenance-world.ts';

/** The journal says that the order was about to be sent, and no answer is known, as after a kill of the bot. */

let world: World;

const ORDER = { method: 'POST', path: /^\/nodes\/\w+\/status$/ };
const orders = () => world.writes().filter((call) => call.endsWith('/status'));
const reboots = () => world.simulator.effects.count('node.reboot');

async function minutesPassAfterTheOrder(minutes: number): Promise<void> {
  await world.slack.waitFor(() => orders().length > 0, 'the order');
  world.tasks.passes(toMs(minutes * MINUTE));
  world.clock.passes(toMs(minutes * MINUTE));
}

/** That is more often than the pauses after any other lost answer allow. */
async function botLooksManyTimes(): Promise<void> {
  const since = world.simulator.requests.length;
  const looks = () => world.simulator.requests.slice(since).filter(({ path }) => path === '/nodes/ovh4/services');
  await world.slack.waitFor(() => looks().length > 15, 'the bot to look');
}

test('an update whose reboot never reached the node says so, and a second approval reboots it once', async () => {
  world = await openNodes();
  world.simulator.onRequest(ORDER, { kind: 'drop' });
  await approve(world, 'node update ovh2', 'update node ovh2');
  await minutesPassAfterTheOrder(5);
  const card = await world.oscar.reads('FAILED in part', '[Return ovh2]', '[Go on with the rest]');
  expect(card).toContain('ovh2 was not rebooted: it has been up all the time, and is not going down');
  expect(card).toContain('ovh2: 5 packages updated, not rebooted, its guests are not all back');
  expect(card).not.toContain('boot menu');
  expect([orders().length, reboots()]).toEqual([1, 0]);

  await world.oscar.clicks('Go on with the rest');
  await world.nina.clicks('Approve', 'update node ovh2');
  await world.oscar.reads('Updated: ovh2', 'ovh2: rebooted', '[Return ovh2]');
  expect(reboots()).toBe(1);
});

test('a reboot whose answer is lost is found, and a guest that HA has just moved did not go down with it', async () => {
  world = await openNodes();
  world.simulator.loseAnswer(ORDER);
  // A replication to the node fails while it is down. The move home is its next run, so nobody waits for a retry.
  const { world: cluster } = world.simulator;
  cluster.onPowerLoss.push(() => {
    const failed = { failCount: 1, lastTry: toSeconds(world.tasks.now()) };
    Object.assign(replicationStateOn(cluster.node('ovh3'), '103-0'), failed);
  });
  await approve(world, 'node update ovh2', 'update node ovh2');
  const card = await world.oscar.reads('Updated: ovh2', 'The guests in the plan were moved back');
  expect(card).not.toContain('went down');
  expect(reboots()).toBe(1);
});

test('a reboot that Proxmox refuses is not blamed on the kernel, and no guest is missed', async () => {
  world = await openNodes();
  world.simulator.failNext(ORDER, { status: 403, reason: 'Permission check failed (/nodes/ovh4, Sys.PowerMgmt)' });
  const needrestart = { services: ['pveproxy.service'], oldMicrocode: false, failed: null };
  packagesOf(world.simulator.world, 'ovh4').needrestart = needrestart;
  await approve(world, 'node update ovh4 reboot:yes move:no down:yes', 'update node ovh4');
  const card = await world.oscar.reads('FAILED in part', 'ovh4: 3 packages updated, not rebooted');
  expect(card).not.toMatch(/boot menu|not all back/);
  expect(card).toContain('ovh4: old libraries are still in use by pveproxy');
});

test.each([
  ['reboot', 'reboot node ovh4', 'rebooted'],
  ['shutdown', 'shut down node ovh4', 'shut down'],
])('a %s that never reached the node fails plainly, and is not sent again', async (verb, title, done) => {
  world = await openTestWorld();
  world.simulator.onRequest(ORDER, { kind: 'drop' });
  await approve(world, `node ${verb} ovh4 down:yes`, title);
  await minutesPassAfterTheOrder(5);
  await world.oscar.reads(`FAILED: ${title}`, `ovh4 was not ${done}`, 'ask for it again');
  expect(orders()).toHaveLength(1);
});

test('a node whose guests are slow to shut down is waited for, although its uptime is the old one', async () => {
  world = await openTestWorld();
  world.simulator.loseAnswer(ORDER);
  world.tasks.hold(() => world.simulator.world.node('ovh4').isGoingDown === true);
  await approve(world, 'node reboot ovh4 down:yes', 'reboot node ovh4');
  await world.slack.waitFor(() => world.simulator.world.node('ovh4').isGoingDown, 'ovh4 to begin');
  await minutesPassAfterTheOrder(6);
  await botLooksManyTimes();
  world.tasks.release();
  await world.oscar.reads('Rebooted: ovh4 is back');
  expect(reboots()).toBe(1);
});

test('the result stays unknown while the node does not say whether it is going down', async () => {
  world = await openTestWorld();
  world.simulator.onRequest(ORDER, { kind: 'drop' });
  world.simulator.failNext({ path: '/nodes/ovh4/services', times: 1000 }, { status: 500, reason: 'got timeout' });
  await approve(world, 'node reboot ovh4 down:yes', 'reboot node ovh4');
  await minutesPassAfterTheOrder(30);
  await world.oscar.reads('Result UNKNOWN: reboot node ovh4', 'The step may still take effect');
  expect(orders()).toHaveLength(1);
});
