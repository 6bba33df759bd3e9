import { expect, test } from 'vitest';
import { connectChats } from '../../src/chat/connect.ts';
import type { Chat, ChatListener } from '../../src/core/chat/chat.ts';
import { Failed, failure } from '../../src/core/failure.ts';
import { makeLog } from '../../src/core/log.ts';
import { MONITORING_STARTED } from '../../src/core/text/common-words.ts';
import { hurried, openWorld } from '../support/fakes/bot-world.ts';
import { startDiscord } from '../support/platforms/discord.ts';

/** A start in the middle of an outage: nobody knows when a supervisor brings the bot back. */

test('a platform that is away at the start is tried again; meanwhile the watch looks and what it finds waits', async () => {
  const world = await openWorld({ watch: true, simulator: { speed: 0 } });
  try {
    const away = Array.from({ length: 3 }, () => ({ kind: 'reset', stored: false }) as const);
    const calls = () => world.slack.calls('auth.test').length;
    const before = calls();
    await world.restart(() => world.slack.failNext('auth.test', ...away));
    expect(world.bot.leading).toBe(true);
    await world.polls();
    await world.alice.reads(MONITORING_STARTED, 'cluster off');
    await expect.poll(() => world.bot.connected).toBe(true);
    expect(calls() - before).toBeGreaterThan(3);
    await world.alice.says('whoami');
    await world.alice.reads('alice');
  } finally {
    await world.close();
  }
});

test('a platform that refuses us ends the start, with its reason; no waiting mends that', async () => {
  const refused = new Failed(failure('refused', { what: 'not started', why: 'Slack says token_revoked', next: '' }));
  const chat = { platform: 'slack', start: () => Promise.reject(refused) } as unknown as Chat;
  const { signal } = new AbortController();
  const parts = { chats: [chat], receiver: {} as ChatListener, clock: hurried, log: makeLog('silent'), signal };
  await expect(connectChats(parts)).rejects.toThrow('token_revoked');
});

test('a platform that comes back and then refuses us is not asked for ever', async () => {
  const away = new Failed(failure('unavailable', { what: 'not started', why: 'Slack does not answer', next: '' }));
  const refused = new Failed(failure('refused', { what: 'not started', why: 'Slack says token_revoked', next: '' }));
  const answers = [away, away, refused];
  let asked = 0;
  const start = async () => {
    throw answers[asked++] ?? new Error('it was asked again');
  };
  const chat = { platform: 'slack', start } as unknown as Chat;
  const stop = new AbortController();
  const parts = {
    chats: [chat],
    receiver: {} as ChatListener,
    clock: hurried,
    log: makeLog('silent'),
    signal: stop.signal,
  };
  const missing = await connectChats(parts);
  await expect.poll(() => asked).toBe(3);
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect([asked, ...missing]).toEqual([3, 'slack']);
  stop.abort();
});

test('a platform that ends the connection for good ends readiness, and the bot says what to do', async () => {
  const discord = await startDiscord();
  const world = await openWorld({ discord, simulator: { speed: 0 } });
  try {
    expect(world.bot.connected).toBe(true);
    discord.gateway.close(4004);
    await expect.poll(() => world.bot.connected).toBe(false);
    const [first] = await world.bot.status();
    expect(first).toBe(
      'discord is disconnected: Discord does not know this bot token. Next: make a new one: Developer Portal, Bot, Reset Token. Then enter it: bascule init --replace discord.botToken',
    );
  } finally {
    await world.close();
    await discord.stop();
  }
});
