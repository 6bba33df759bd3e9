import { expect, test } from 'vitest';
import { DEMO_SITES } from '../../../../src/cli/demo-sites.ts';
import { OPS, type World } from '../../../support/fakes/bot-world.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { labels } from '../../../support/fakes/somebody.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { openUntidySite } from '../../../support/fakes/untidy-site.ts';
import { closedCard } from '../../../support/platforms/closed-card.ts';
import { runWithAlerts } from '../../monitoring/monitored-world.ts';

/** The cards of the worst night, as they stand before anybody presses Details. */

async function openDemoSite(): Promise<World> {
  const site = DEMO_SITES['four-nodes'];
  const simulator = { ...site.simulate('9.3'), speed: 0, systems: false, github: true };
  const world = await openTestWorld({ ssh: true, automations: [], pve: '9.3', simulator });
  site.prepare(world.simulator);
  await letTimePass(world, 4, 2);
  return world;
}

/** Lengths of time and times of day depend on how fast this machine is. */
const withoutTimes = (text: string): string =>
  text
    .replace(/up to \d+ (h|min)( \d+ (min|s))?/g, 'up to N $1')
    .replace(/, (for \d+ min( \d+ s)?|since \w{3} \d\d:\d\d)/, ', since HH:MM');

async function cardOfOutage(world: World, node: string): Promise<string> {
  // Each round of checks decides on some buttons.
  for (let round = 0; round < 6; round++) {
    await world.bot.incidents.tick();
    await world.settled();
  }
  const alerts = await world.store.incidents({ states: ['open'] });
  const id = alerts.find(({ key }) => key === `node/${node}`)?.id;
  const { posted } = (await world.store.message(`incident/${id}/slack:${OPS}`)) ?? {};
  return withoutTimes(closedCard(world.slack.world.messages.find(({ ts }) => ts === posted?.message)!));
}

async function approveAndFinish(world: World): Promise<void> {
  await expect.poll(async () => (await world.request()).state).toBe('waiting');
  await world.nina.clicks('Approve');
  const stateLater = async () => {
    for (const clock of [world.tasks, world.clock]) clock.passes(10_000);
    world.simulator.haRound();
    world.simulator.replicationRound();
    return (await world.request()).state;
  };
  await expect.poll(stateLater, { interval: 200, timeout: 90_000 }).toMatch(/done|failed/);
  await letTimePass(world, 3);
}

test('the first alarm begins with the order to keep the node off, and its reminder knows of a request', async () => {
  const world = await openTestWorld({ ssh: true, automations: [], simulator: { speed: 1 } });
  await runWithAlerts(world, 60);
  await world.simulator.unplug('ovh2');
  await runWithAlerts(world, 80);
  await expect(await cardOfOutage(world, 'ovh2')).toMatchFileSnapshot('golden/first-alarm.txt');
  await runWithAlerts(world, 160);
  await expect(await cardOfOutage(world, 'ovh2')).toMatchFileSnapshot('golden/failover.txt');

  await world.oscar.clicks('Start 104 elsewhere');
  await world.becomes('waiting');
  await runWithAlerts(world, 900, 100);
  const reminder = await world.nina.reads('STILL OPEN', 'has asked for “Start 104 elsewhere”');
  expect(reminder).not.toContain('Nobody has acknowledged');
  expect((await world.store.incidents({ states: ['open'] })).filter(({ acknowledged }) => acknowledged)).toEqual([]);

  const reminders = () => world.nina.sees().filter((text) => text.includes('STILL OPEN')).length;
  await runWithAlerts(world, 2400, 600);
  world.tasks.hold();
  await world.nina.clicks('Approve');
  await world.becomes('running');
  world.clock.passes(600_000);
  await world.bot.incidents.tick();
  await world.bot.outbox.settled();
  expect(reminders()).toBe(1);
  world.tasks.release();
});

test('once the node is back, the guest that is down is the one step', async () => {
  const world = await openDemoSite();
  await world.simulator.unplug('ovh1');
  await letTimePass(world, 6, 0.5);
  await world.oscar.says('recover ovh1');
  await approveAndFinish(world);
  await world.simulator.plug('ovh1');
  await letTimePass(world, 4);
  await expect(await cardOfOutage(world, 'ovh1')).toMatchFileSnapshot('golden/node-back.txt');
}, 180_000);

test('after a recovery, the counts match the rows, and no button would leave out every guest', async () => {
  const world = await openUntidySite();
  await world.simulator.unplug('pve2');
  await letTimePass(world, 6);
  await world.oscar.says('recover pve2');
  await approveAndFinish(world);
  await expect(await cardOfOutage(world, 'pve2')).toMatchFileSnapshot('golden/after-recovery.txt');
  expect(world.slack.world.messages.flatMap(labels)).not.toContain('Start guests of pve2 elsewhere');
}, 180_000);
