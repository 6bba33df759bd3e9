import { expect, test } from 'vitest';
import { unfinishedReceives } from '../../../handlers/schedules/unfinished-receives.ts';
import { OPS, type World, type WorldOptions } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

/** ovh2 fails. HA takes 103 to ovh3 after two minutes, and 104 has no HA. */

async function open(options: WorldOptions = {}): Promise<World> {
  const usual = { ssh: true, watch: true, automations: [unfinishedReceives], simulator: { speed: 1 } };
  const world = await openTestWorld({ ...usual, ...options });
  world.clock.stands();
  await pass(world, 20);
  return world;
}

async function pass(world: World, seconds: number): Promise<void> {
  for (let left = seconds; left > 0; left -= 10) {
    for (const clock of [world.tasks, world.clock]) clock.passes(10_000);
    world.simulator.haRound();
    await world.bot.poller.poll('off');
    world.bot.schedules.tick();
    await world.bot.schedules.settled();
    await world.settled();
  }
}

const waiting = ({ simulator }: World) => simulator.world.receives.waiting.map(({ vmid }) => vmid);
const auditOfSchedule = async ({ store }: World) =>
  (await store.auditFrom(0, 1000)).filter(({ who }) => who === 'automation:unfinished-receives');

test('the receive of an HA guest is ended between the watchdog and the move, with one quiet reply in the thread', async () => {
  const world = await open();
  for (const job of ['103-0', '104-0']) world.simulator.world.receives.cut(job);
  await world.simulator.unplug('ovh2');
  await pass(world, 60);
  expect(waiting(world)).toEqual([103, 104]);
  await pass(world, 40);
  expect(waiting(world)).toEqual([104]);
  expect(world.guest(103)!.node).toBe('ovh2');
  await pass(world, 60);
  expect(world.guest(103)!.node).toBe('ovh3');
  expect(waiting(world)).toEqual([104]);
  expect(await world.store.requests({})).toMatchObject([{ command: 'replication abort', state: 'done' }]);
  const messages = world.slack.messages(OPS);
  const about = messages.filter((one) => /unfinished replication/i.test(world.slack.visibleText(one)));
  const outage = messages.find((one) => world.slack.visibleText(one).includes('Failover from ovh2'));
  expect(about).toMatchObject([{ threadTs: outage!.ts }]);
  expect(JSON.stringify(about)).not.toMatch(/<[!@]/);
});

test('a node without a receive causes no request or audit record, and each replica is looked at once', async () => {
  const world = await open();
  await world.simulator.unplug('ovh2');
  await pass(world, 110);
  expect(await world.store.requests({})).toEqual([]);
  expect(await auditOfSchedule(world)).toEqual([]);
  expect(world.oscar.sees().join()).not.toMatch(/unfinished/i);
  expect(world.simulator.nodeProgram('ovh3').log.filter(({ verb }) => verb === 'receive.end')).toHaveLength(1);
});

type Change = (world: World) => unknown;
const cutOff: Change = ({ simulator }) => simulator.partition(['ovh2']);

test.each<[string, Change, WorldOptions?]>([
  ['the node reboots in order', ({ simulator }) => simulator.shutDown('ovh2', 'restart')],
  ['no side has quorum', ({ simulator }) => simulator.partition(['ovh1', 'ovh2'])],
  ['the bot is read-only', cutOff, { cluster: { readonly: true } }],
  ['the schedule is switched off', cutOff, { config: { automations: { 'unfinished-receives': { enabled: false } } } }],
])('a copy is left alone if %s', async (_, leave, options) => {
  const world = await open(options);
  await pass(world, 20);
  await leave(world);
  world.simulator.world.receives.cut('103-0');
  await pass(world, 110);
  expect(waiting(world)).toEqual([103]);
  expect(await world.store.requests({})).toEqual([]);
});

test('a bot that could not act before the move ends the receive in the poll that sees the move', async () => {
  const world = await open();
  world.simulator.world.receives.cut('103-0', true);
  await world.simulator.unplug('ovh2');
  await pass(world, 100);
  const { receives } = world.simulator.world;
  receives.waiting = receives.waiting.map((one) => ({ ...one, isUnrecognised: false }));
  for (let polls = 0; polls < 10 && world.guest(103)!.node === 'ovh2'; polls++) await pass(world, 10);
  expect(waiting(world)).toEqual([]);
});

test('where a policy demands approval, people are asked only after the move, and one approval is enough', async () => {
  const { folder: directory, put } = openTempFolder();
  const rule = 'forbid (principal is Automation, action in Action::"changes", resource)';
  put('site.cedar', `@id("site.ask") ${rule} unless { context.approvals.operator >= 1 };`);
  const world = await open({ config: { policy: { directory } } });
  world.simulator.world.receives.cut('103-0');
  await world.simulator.unplug('ovh2');
  await pass(world, 100);
  expect(await world.store.requests({})).toEqual([]);
  await pass(world, 40);
  expect(waiting(world)).toEqual([103]);
  await world.nina.clicks('Approve');
  await world.becomes('done');
  expect(waiting(world)).toEqual([]);
});

test('the receive is ended in time if the failed node was HA’s master, and the bot’s clock is behind', async () => {
  const world = await open();
  world.tasks.passes(300_000);
  world.simulator.world.state.ha.manager.master = 'ovh2';
  await pass(world, 20);
  world.simulator.world.receives.cut('103-0');
  await world.simulator.unplug('ovh2');
  await pass(world, 60);
  expect(waiting(world)).toEqual([103]);
  await pass(world, 40);
  expect(waiting(world)).toEqual([]);
});

test('the time of an earlier absence does not count', async () => {
  const world = await open();
  world.simulator.partition(['ovh2']);
  await pass(world, 40);
  world.simulator.heal();
  await pass(world, 20);
  world.simulator.partition(['ovh2']);
  world.simulator.world.receives.cut('103-0');
  await pass(world, 60);
  expect(waiting(world)).toEqual([103]);
});
