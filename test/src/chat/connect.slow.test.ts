import { rmSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { createDiscord } from '../../../adapters/discord/index.ts';
import { createSlack } from '../../../adapters/slack/index.ts';
import { readStoreFormat } from '../../../adapters/store/going-back.ts';
import { migrate, STORE_FORMAT } from '../../../adapters/store/migrations.ts';
import { openSqlite } from '../../../adapters/store/sqlite.ts';
import { assertCredentials, connectChats } from '../../../src/chat/connect.ts';
import type { Chat, ChatListener } from '../../../src/core/chat/chat.ts';
import { Failed, failure } from '../../../src/core/failure.ts';
import { makeLog } from '../../../src/core/log.ts';
import { MONITORING_STARTED } from '../../../src/core/text/common-words.ts';
import { scriptedDesk } from '../../contract/scripted-receiver.ts';
import { fastClock } from '../../support/fakes/bot-world.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { openDiscord } from '../../support/fakes/local-servers.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';

/** A start in the middle of an outage: nobody knows when a supervisor brings the bot back. */

test('a platform that is away at the start is tried again; meanwhile the watch looks and what it finds waits', async () => {
  const world = await openTestWorld({ watch: true, simulator: { speed: 0 } });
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
});

const refused = new Failed(
  failure('refused', { what: 'not started', why: 'Slack says token_revoked', next: '', reason: 'credentials' }),
);

test('wrong credentials of the only platform end the start, with their cause', async () => {
  const chat = { platform: 'slack', start: () => Promise.reject(refused) } as unknown as Chat;
  const { signal } = new AbortController();
  const parts = { chats: [chat], receiver: {} as ChatListener, clock: fastClock, log: makeLog('silent'), signal };
  await expect(connectChats(parts)).rejects.toThrow('token_revoked');
});

test('a platform that comes back and then rejects its credentials is not asked for ever', async () => {
  const away = new Failed(failure('unavailable', { what: 'not started', why: 'Slack does not answer', next: '' }));
  const answers = [new TypeError('anything'), away, refused];
  let asked = 0;
  const start = async () => {
    throw answers[asked++] ?? new Error('it was asked again');
  };
  const chat = { platform: 'slack', start } as unknown as Chat;
  const stop = new AbortController();
  const parts = {
    chats: [chat],
    receiver: {} as ChatListener,
    clock: fastClock,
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
  const discord = await openDiscord();
  const world = await openTestWorld({ discord, simulator: { speed: 0 } });
  expect(world.bot.connected).toBe(true);
  discord.gateway.close(4004);
  await expect.poll(() => world.bot.connected).toBe(false);
  const [first] = await world.bot.status();
  expect(first).toBe(
    'discord is disconnected: Discord does not know this bot token. Next: make a new one: Developer Portal, Bot, Reset Token. Then enter it: bascule init --replace discord.botToken',
  );
});

test('a gateway that answers its handshake with an HTTP error stops nothing, and gets one session later', async () => {
  const discord = await openDiscord();
  discord.gateway.brokenHandshake = 'HTTP/1.1 520 Unknown\r\ncontent-length: 6\r\n\r\n<html>';
  const world = await openTestWorld({ discord, watch: true, simulator: { speed: 0 } });
  expect((await world.bot.status()).join()).toMatch(/discord is disconnected: .*HTTP 520/);
  await world.polls();
  await world.alice.reads(MONITORING_STARTED, 'cluster off');
  discord.gateway.brokenHandshake = 'no HTTP at all';
  const before = discord.gateway.handshakes;
  await expect.poll(() => discord.gateway.handshakes).toBeGreaterThan(before + 1);
  discord.gateway.brokenHandshake = undefined;
  await expect.poll(() => world.bot.connected).toBe(true);
  const handshakes = discord.gateway.handshakes;
  // The shard of a failed try would be back after half a second.
  await new Promise((resolve) => setTimeout(resolve, 700));
  expect([discord.gateway.handshakes, discord.gateway.sessions.length]).toEqual([handshakes, 1]);
});

test('whatever the only platform answers, it is tried until it connects', async () => {
  const world = await openTestWorld({ simulator: { speed: 0 } });
  await world.restart(() => {
    const page = { kind: 'http', status: 200, stored: false } as const;
    world.slack.failNext('auth.test', { kind: 'error', error: 'never_heard_of' }, page, { ...page, status: 401 });
    world.slack.sockets.brokenHandshake = 'HTTP/1.1 502 Bad Gateway\r\n\r\n';
  });
  await expect.poll(async () => (await world.bot.status()).join()).toContain('the connection broke');
  world.slack.sockets.brokenHandshake = undefined;
  await expect.poll(() => world.bot.connected).toBe(true);
});

test('wrong credentials of one platform are named, and the other platform works', async () => {
  const discord = await openDiscord();
  const world = await openTestWorld({ discord: { ...discord, token: 'MTIz.wrong.wrong' }, simulator: { speed: 0 } });
  await world.alice.says('whoami');
  await world.alice.reads('alice');
  expect((await world.bot.status()).join()).toContain('Discord does not know this bot token');
  expect(discord.calls('get-gateway').length).toBeLessThan(2);
});

test.each([200, 401, 403])('the page of a proxy with status %i is not taken for a wrong token', async (status) => {
  const discord = await openDiscord();
  const { token: botToken, guildId, apiUrl } = discord;
  const chat = createDiscord({ botToken, guildId, apiUrl, log: () => undefined });
  onTestFinished(() => chat.stop());
  discord.failNext('get-gateway', { kind: 'http', status, stored: false });
  const { reason, why } = await failureOf(chat.start(scriptedDesk()));
  expect(reason).toBeUndefined();
  expect(why).not.toMatch(/token|error in Bascule/);
});

test('before a migration, only tokens that every platform refuses stop the start', async () => {
  const [discord, { slack }] = [await openDiscord(), await openTestWorld()];
  const { botToken, appToken, apiUrl } = slack;
  const log = () => undefined;
  const onSlack = (more = {}) => createSlack({ botToken, appToken, apiUrl, root: '/pve', log, ...more });
  const onDiscord = (token: string) =>
    createDiscord({ botToken: token, guildId: discord.guildId, apiUrl: discord.apiUrl, log });
  const refused = [onSlack({ botToken: 'xoxb-revoked' }), onSlack({ appToken: 'xapp-revoked' }), onDiscord('revoked')];
  for (const chat of refused)
    await expect(assertCredentials([chat])).rejects.toMatchObject({ failure: { reason: 'credentials' } });

  await assertCredentials([onSlack(), onDiscord('revoked')]);
  await assertCredentials([onSlack({ botToken: 'xoxb-revoked' }), onDiscord(discord.token)]);
  slack.failNext('auth.test', { kind: 'reset', stored: false });
  await assertCredentials([onSlack()]);
});

test('a bot whose token is refused leaves the store to the release that wrote it', async () => {
  const world = await openTestWorld();
  const { file } = world.config.store as { file: string };
  const restart = world.restart(async () => {
    rmSync(file);
    const earlier = openSqlite(file);
    await migrate(earlier, 'sqlite', STORE_FORMAT - 1);
    await earlier.destroy();
    world.slack.failNext('auth.test', { kind: 'error', error: 'invalid_auth' });
  });
  await expect(restart).rejects.toMatchObject({ failure: { reason: 'credentials' } });
  expect(await readStoreFormat({ file })).toBe(STORE_FORMAT - 1);
});
