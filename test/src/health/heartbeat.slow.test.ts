import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Heartbeat } from '../../../src/health/heartbeat.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { ONLY_MONITORING, runClusterFor } from '../monitoring/monitored-world.ts';
import { openSite } from './self-monitored-site.ts';

test('without Slack’s socket the bot is not ready and sends no heartbeat, and a routine reconnect changes nothing', async () => {
  let pings = 0;
  const monitor = createServer((_, response) => response.end(String(++pings)));
  await once(monitor.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => monitor.close().closeAllConnections());
  const url = `http://127.0.0.1:${(monitor.address() as AddressInfo).port}/`;
  const world = await openTestWorld({ ...ONLY_MONITORING, config: { deadMan: { url } } });
  const { bot, clock, slack, logged } = world;
  await slack.sockets.refresh({ all: true, graceMs: 10 });
  expect(bot.connected).toBe(true);
  await expect.poll(() => slack.sockets.opened).toBeGreaterThanOrEqual(4);
  await runClusterFor(world, 2);
  expect([bot.connected, pings > 1]).toEqual([true, true]);

  const { open } = slack.sockets;
  slack.sockets.open = () => ({ ok: false, error: 'invalid_auth' });
  slack.sockets.drop(true);
  await expect.poll(() => logged.join()).toContain('Socket Mode connection failed');
  expect(bot.connected).toBe(true);
  clock.passes(31_000);
  expect(bot.connected).toBe(false);
  expect((await bot.status())[0]).toMatch(/^slack is disconnected: Socket Mode has no connection.*invalid_auth/);
  await runClusterFor(world, 1);
  const before = pings;
  await runClusterFor(world, 3);
  expect(pings).toBe(before);

  slack.sockets.open = open;
  await expect.poll(() => bot.connected, { timeout: 20_000 }).toBe(true);
  await runClusterFor(world, 2);
  expect(pings).toBeGreaterThan(before);
});

test('the heartbeat learns at each start whether the last run crashed', async () => {
  // The worlds shorten the bot's waits, so the minute itself is tested in heartbeat.test.ts.
  const start = vi.spyOn(Heartbeat.prototype, 'start');
  onTestFinished(() => start.mockRestore());
  const { world } = await openSite();
  world.bot.halt();
  await world.restart();
  await world.restart();
  expect(start.mock.calls.map(([{ isAfterCrash }]) => isAfterCrash)).toEqual([false, true, false]);
});
