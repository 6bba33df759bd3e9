import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { createDiscord } from '../../../adapters/discord/index.ts';
import type { ChatListener } from '../../../src/core/chat/chat.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { monitoringGapCard } from '../../../src/incidents/monitoring-gap-notice.ts';
import { DowntimeTracker } from '../../../src/runs/bot-downtime.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { startDiscord } from '../../support/platforms/discord.ts';

/** What the bot says of itself: that it has lost its chat, and from when to when it did not monitor. */

const MINUTE = 60_000;
const QUIET = { watch: true, automations: [], simulator: { speed: 1 } };
let world: World | undefined;
afterEach(async () => {
  vi.restoreAllMocks();
  await world?.close();
  world = undefined;
});

const gaps = ({ oscar }: World) => oscar.sees().filter((text) => text.includes('NOT monitored'));

async function goesOn({ clock, tasks, simulator, polls }: World, minutes: number): Promise<void> {
  for (let passed = 0; passed < minutes; passed += 0.5) {
    clock.passes(30_000);
    tasks.passes(30_000);
    simulator.haRound();
    await polls();
  }
}

test('without Slack’s socket the bot is not ready and sends no heartbeat, and a routine reconnect changes nothing', async () => {
  let pings = 0;
  const monitor = createServer((_, response) => response.end(String(++pings)));
  await once(monitor.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => monitor.close().closeAllConnections());
  const url = `http://127.0.0.1:${(monitor.address() as AddressInfo).port}/`;
  world = await openWorld({ ...QUIET, config: { deadMan: { url } } });
  const { bot, clock, slack, logged } = world;
  await slack.sockets.refresh({ all: true, graceMs: 10 });
  expect(bot.connected).toBe(true);
  await expect.poll(() => slack.sockets.opened).toBeGreaterThanOrEqual(4);
  await goesOn(world, 2);
  expect([bot.connected, pings > 1]).toEqual([true, true]);

  const { open } = slack.sockets;
  slack.sockets.open = () => ({ ok: false, error: 'invalid_auth' });
  slack.sockets.drop(true);
  await expect.poll(() => logged.join()).toContain('Socket Mode connection failed');
  expect(bot.connected).toBe(true);
  clock.passes(31_000);
  expect(bot.connected).toBe(false);
  expect((await bot.status())[0]).toMatch(/^slack is disconnected: Socket Mode has no connection.*invalid_auth/);
  await goesOn(world, 1);
  const before = pings;
  await goesOn(world, 3);
  expect(pings).toBe(before);

  slack.sockets.open = open;
  await expect.poll(() => bot.connected, { timeout: 20_000 }).toBe(true);
  await goesOn(world, 2);
  expect(pings).toBeGreaterThan(before);
});

test('Discord’s gateway counts as lost when it stays cut, and not when the session is resumed', async () => {
  const discord = await startDiscord();
  let ahead = 0;
  const logged: string[] = [];
  const clock = { ...systemClock, now: () => Date.now() + ahead };
  const { token: botToken, guildId, apiUrl } = discord;
  const chat = createDiscord({ botToken, guildId, apiUrl, clock, log: ({ says }) => logged.push(says) });
  onTestFinished(() => chat.stop().then(() => discord.stop()));
  await chat.start({ menu: [] } as unknown as ChatListener);
  discord.gateway.drop();
  await expect.poll(() => logged.join(), { interval: 5 }).toContain('is cut');
  expect(chat.connectionFailure?.()).toBeUndefined();
  // discord.js waits half a second before it connects again.
  ahead += 31_000;
  expect(chat.connectionFailure?.()?.why).toBe('the connection to its gateway is cut');
  await expect.poll(() => logged.join(), { timeout: 10_000 }).toContain('resumed');
  ahead += 31_000;
  expect(chat.connectionFailure?.()).toBeUndefined();
});

test('a bot that was stopped, or could not write its store, says from when to when, but not after a quick restart', async () => {
  world = await openWorld(QUIET);
  const { clock, oscar, restart } = world;
  await restart(() => clock.passes(2 * MINUTE));
  await restart(() => clock.passes(20 * MINUTE));
  await oscar.reads('NOT monitored for 20 min: cluster off', 'was stopped at');
  world.store.saveSetting = async (name) => {
    if (name === 'leading') throw new Error('database or disk is full');
  };
  await restart(() => clock.passes(40 * MINUTE));
  await oscar.reads('NOT monitored for 40 min: cluster off', 'without being stopped');
  expect(gaps(world)).toHaveLength(2);
});

function settings() {
  const all = new Map<string, string>();
  return {
    setting: async (name: string) => all.get(name),
    saveSetting: async (n: string, v: string) => void all.set(n, v),
  };
}

test('starts that fail again and again are one gap', async () => {
  const store = settings();
  let now = Date.parse('2026-10-07T10:00:00Z');
  const clock = { ...systemClock, now: () => now };
  const starts = async () => {
    const alive = new DowntimeTracker(store, clock);
    const gap = await alive.gapBeforeStart();
    await alive.writeSignOfLife();
    return { alive, gap };
  };
  await (await starts()).alive.started();
  for (let n = 0; n < 30; n += 1) {
    now += MINUTE;
    await starts();
  }
  const { alive, gap } = await starts();
  expect(monitoringGapCard(['off'], gap!, 'UTC').lines?.[0]).toMatch(/at about 10:00.*again since 10:30/);
  await alive.started();
  expect((await starts()).gap).toBeUndefined();
});

test('a process that stood still has a gap, and one whose clock was set forward has none', () => {
  let now = Date.parse('2026-10-07T10:00:00Z');
  const steady = vi.spyOn(performance, 'now').mockReturnValue(0);
  const alive = new DowntimeTracker(settings(), { ...systemClock, now: () => now });
  alive.gapSinceLastTick();
  now += 120 * MINUTE;
  expect(alive.gapSinceLastTick()).toBeUndefined();
  now += 10 * MINUTE;
  steady.mockReturnValue(10 * MINUTE);
  expect(monitoringGapCard(['off'], alive.gapSinceLastTick()!, 'UTC').lines?.[0]).toMatch(
    /stood still from 12:00.* to 12:10/,
  );
});

test('when a cluster answers again, its alert says from when to when it was not monitored', async () => {
  world = await openWorld(QUIET);
  const { simulator, oscar } = world;
  await goesOn(world, 3);
  for (const node of simulator.nodes) await simulator.unplug(node);
  await goesOn(world, 4);
  await oscar.reads('NO ANSWER from cluster off');
  for (const node of simulator.nodes) await simulator.plug(node);
  await goesOn(world, 1);
  await oscar.reads('Cluster off answers again', 'Not monitored from about', 'in those 4 min');
});

test.each([false, true])(
  'a clock that was two hours ahead at the first start hides nothing once it is right (restart: %s)',
  async (restarts) => {
    world = await openWorld(QUIET);
    const { clock, simulator, oscar, restart } = world;
    clock.passes(120 * MINUTE);
    await goesOn(world, 1);
    const setRight = () => clock.passes(-120 * MINUTE);
    if (restarts) await restart(setRight);
    else setRight();
    await goesOn(world, 0.5);
    simulator.fillStorage('ovh4', 'local');
    await goesOn(world, 4);
    await world.settled();
    const own = oscar.sees().filter((text) => !text.includes(MONITORING_STARTED));
    expect(own).toContainEqual(expect.stringMatching(/FULL.*ovh4/s));
  },
);
