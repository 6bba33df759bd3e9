import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type WebSocket, WebSocketServer } from 'ws';
import { createDiscord } from '../../../adapters/discord/index.ts';
import type { ChatListener } from '../../../src/core/chat/chat.ts';
import { systemClock } from '../../../src/core/clock.ts';
import { plainFailure } from '../../../src/core/failure.ts';
import type { AdapterEvent } from '../../../src/core/log.ts';
import { menu, scriptedDesk } from '../../contract/scripted-receiver.ts';
import { closedPort } from '../../support/fakes/closed-port.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { openDiscord } from '../../support/fakes/local-servers.ts';
import { startDiscord } from '../../support/platforms/discord.ts';
import { openRoom, registered } from './server-with-bot.ts';

function bot(options: { botToken: string; guildId: string; apiUrl: string }) {
  const events: AdapterEvent[] = [];
  const chat = createDiscord({ ...options, log: (event) => events.push(event) });
  onTestFinished(() => chat.stop());
  return { chat, events };
}

describe('connecting to Discord', () => {
  test('a wrong token is told in words, and never repeated', async () => {
    const { guildId, apiUrl } = await openDiscord();
    const { chat, events } = bot({ botToken: 'MTIz.hidden.hidden', guildId, apiUrl });
    const failed = await failureOf(chat.start(scriptedDesk()));
    expect(failed).toMatchObject({ kind: 'refused', why: 'Discord does not know this bot token' });
    expect(JSON.stringify([failed, events])).not.toContain('hidden');
  });

  test('a server the bot is not in is told with the link that invites it', async () => {
    const { token: botToken, apiUrl, applicationId } = await openDiscord();
    const { chat } = bot({ botToken, guildId: '100000000000000001', apiUrl });
    const failed = await failureOf(chat.start(scriptedDesk()));
    expect(failed).toMatchObject({ kind: 'not-found', why: expect.stringContaining('100000000000000001') });
    expect(failed.next).toContain(`client_id=${applicationId}`);
    expect(failed.next).toContain('permissions=309237763072');
  });

  test('Discord being down fails the start, and a later start of the same bot works', async () => {
    const discord = await openDiscord();
    registered(discord, menu);
    const down = { kind: 'http', status: 503, stored: false } as const;
    discord.failNext('get-gateway', down, down, down, down);
    const { chat } = bot({ botToken: discord.token, guildId: discord.guildId, apiUrl: discord.apiUrl });
    const desk = scriptedDesk();
    expect(await failureOf(chat.start(desk))).toMatchObject({ kind: 'unavailable', status: 503 });
    await chat.start(desk);
    discord.user('alice').uses('ct list');
    await discord.shows('ops', 'echo ct list');
    expect(discord.calls('callback')).toHaveLength(1);
    expect(discord.gateway.sessions, 'no privileged intent is needed').toMatchObject([{ intents: 1 }]);
  });

  test('nobody listening at the address is told as such', async () => {
    const { port, free } = await closedPort();
    onTestFinished(free);
    const apiUrl = `http://127.0.0.1:${port}/api`;
    const { chat } = bot({ botToken: 'MTIz.a.b', guildId: '100000000000000001', apiUrl });
    const failed = await failureOf(chat.start(scriptedDesk()));
    expect(failed).toMatchObject({ kind: 'unavailable', sent: 'no', why: expect.stringContaining('ECONNREFUSED') });
  });

  test.each([
    [4014, 'refuses the intents'],
    [4004, 'does not know this bot token'],
    [4013, 'does not know the intents that the bot asks for (4013)'],
  ])('a gateway that closes with %i fails the start: it %s', async (code, words) => {
    const gateway = await tinyGateway((socket) => socket.close(code));
    const { chat } = bot({ botToken: 'MTIz.a.b', guildId: GUILD, apiUrl: gateway.apiUrl });
    const failed = await failureOf(chat.start(scriptedDesk()));
    expect(failed).toMatchObject({ kind: 'refused', why: expect.stringContaining(words) });
  });
});

describe('a connection that breaks', () => {
  test.each([
    ['is refreshed by Discord (op 7)', 'reconnect'],
    ['is closed with 4000', 'close'],
    ['drops', 'drop'],
  ] as const)('resumes when it %s, and what came meanwhile is answered once', async (_, how) => {
    const room = await openRoom();
    const { gateway } = room.discord;
    if (how === 'reconnect') gateway.reconnect();
    else if (how === 'close') gateway.close(4000);
    else gateway.drop();
    await room.discord.waitFor(() => gateway.live().length === 0, 'a cut');
    const commands = Array.from({ length: 5 }, () => room.discord.user('alice').uses('ct list'));
    for (const one of commands) expect(await one.acked()).toMatchObject({ status: 'ok', type: 5 });
    await room.discord.waitFor(() => room.desk.handled.length === 5);
    expect(gateway.sessions.map((session) => session.resumes)).toEqual([1]);
  });

  test('identifies anew when Discord forgot the session (op 9)', async () => {
    const room = await openRoom();
    room.discord.gateway.invalidate(false);
    // Discord wants a pause of one to five seconds before it.
    await room.discord.waitFor(() => room.discord.gateway.live().length === 1, 'a new session', 30_000);
    room.discord.user('alice').uses('ct list');
    await room.discord.shows('ops', 'echo ct list');
  });

  test('comes back after an outage of the whole gateway without an unhandled error', async () => {
    const gateway = await tinyGateway(ready);
    const { chat, events } = bot({ botToken: 'MTIz.a.b', guildId: GUILD, apiUrl: gateway.apiUrl });
    await chat.start(scriptedDesk());
    await gateway.down();
    await until(() => events.some((event) => event.says.includes('is cut')));
    await gateway.up();
    await until(() => events.some((event) => event.says.includes('a new session')));
    expect(events.map((event) => event.level)).toEqual(['warn', 'info']);
  });
});

test.each([
  [4004, 'Discord does not know this bot token', 'Reset Token'],
  [4010, 'Discord refuses the shard that the bot asked for (4010)', 'newest release'],
  [4011, 'this bot is on too many servers for one connection (4011)', 'newest release'],
  [4012, 'Discord no longer speaks the version of its API that this release uses (4012)', 'newest release'],
  [4013, 'Discord does not know the intents that the bot asks for (4013)', 'newest release'],
  [4014, 'Discord refuses the intents that the bot needs (4014)', 'Privileged Gateway Intents'],
])('a connection that Discord ends with %i while the bot runs is told with its reason', async (code, why, next) => {
  const room = await openRoom();
  expect(room.chat.connectionFailure?.()).toBeUndefined();
  room.discord.gateway.close(code);
  await until(() => room.chat.connectionFailure?.() !== undefined);
  const failure = plainFailure(room.chat.connectionFailure!()!);
  expect(failure).toMatchObject({ kind: 'refused', why, next: expect.stringContaining(next) });
  expect(room.events.filter(({ level }) => level === 'error')).toMatchObject([{ code, reason: why }]);
});

test('a bot that is removed from its server says so with the link that invites it, until it is back', async () => {
  const room = await openRoom();
  const { world } = room.discord;
  const sent = (type: string, more: object = {}) => world.dispatch(type, { id: world.guildId, ...more }, 1);
  // An outage of Discord, and another server: neither is ours to mend.
  expect(sent('GUILD_DELETE', { unavailable: true })).toBe(1);
  sent('GUILD_DELETE', { id: '100000000000000009' });
  sent('GUILD_DELETE');
  await until(() => room.chat.connectionFailure?.() !== undefined);
  expect(room.chat.connectionFailure?.()).toMatchObject({
    why: `the bot is not a member of the server ${world.guildId}`,
    next: expect.stringContaining('invite it: https://discord.com/oauth2/'),
  });
  expect(room.events.filter(({ level }) => level === 'error')).toHaveLength(1);
  sent('GUILD_CREATE', { channels: [], members: [], roles: [] });
  await until(() => room.chat.connectionFailure?.() === undefined);
});

test('a connection that Discord ended is not made again', async () => {
  const [ended, broken] = [await openRoom(), await openRoom()];
  ended.discord.gateway.close(4004);
  await until(() => ended.chat.connectionFailure?.() !== undefined);
  // By the time that the other one is back, this one would be too.
  broken.discord.gateway.close(4000);
  await broken.discord.waitFor(() => broken.discord.gateway.sessions[0]?.resumes === 1, 'a resume');
  expect(broken.chat.connectionFailure?.()).toBeUndefined();
  expect(ended.discord.gateway.live()).toEqual([]);
  expect(ended.discord.calls('get-gateway')).toHaveLength(1);
});

test('a bot can be stopped while Discord is away', async () => {
  const gateway = await tinyGateway(ready);
  const { chat, events } = bot({ botToken: 'MTIz.a.b', guildId: GUILD, apiUrl: gateway.apiUrl });
  await chat.start(scriptedDesk());
  await gateway.down();
  await until(() => events.some((event) => event.says.includes('is cut')));
  await chat.stop();
  await gateway.up();
});

const GUILD = '100000000000000002';

/** HTTP and gateway on one port that can be taken down and up again; `identified` decides what follows IDENTIFY. */
async function tinyGateway(identified: (socket: WebSocket, url: string) => void) {
  let http: Server;
  let sockets: WebSocketServer;
  let port = 0;
  const start_limit = { total: 1000, remaining: 999, reset_after: 1, max_concurrency: 1 };
  async function up() {
    http = createServer((_, response) => {
      response.setHeader('content-type', 'application/json');
      response.end(JSON.stringify({ url: `ws://127.0.0.1:${port}`, shards: 1, session_start_limit: start_limit }));
    });
    sockets = new WebSocketServer({ server: http });
    sockets.on('connection', (socket) => {
      socket.send(JSON.stringify({ op: 10, d: { heartbeat_interval: 41_250 } }));
      socket.on('message', (data) => {
        const { op } = JSON.parse(String(data)) as { op: number };
        if (op === 2) identified(socket, `ws://127.0.0.1:${port}`);
        if (op === 6) socket.send(JSON.stringify({ op: 9, d: false }));
      });
    });
    await new Promise<void>((resolve) => http.listen(port, '127.0.0.1', resolve));
    port = (http.address() as AddressInfo).port;
  }
  async function down() {
    for (const client of sockets.clients) client.terminate();
    http.closeAllConnections();
    sockets.close();
    await new Promise((resolve) => http.close(resolve));
  }
  await up();
  onTestFinished(down);
  return { apiUrl: `http://127.0.0.1:${port}/api`, up, down };
}

function ready(socket: WebSocket, url: string): void {
  const d = {
    v: 10,
    user: { id: '100000000000000003', username: 'bascule' },
    guilds: [{ id: GUILD, unavailable: true }],
    session_id: 's',
    resume_gateway_url: url,
    application: { id: '100000000000000003', flags: 0 },
  };
  socket.send(JSON.stringify({ op: 0, s: 1, t: 'READY', d }));
}

async function until(condition: () => boolean): Promise<void> {
  await expect.poll(condition, { timeout: 15_000, interval: 20 }).toBe(true);
}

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
