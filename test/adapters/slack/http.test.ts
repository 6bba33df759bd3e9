import { beforeEach, expect, test } from 'vitest';
import type { ScriptedDesk } from '../../contract/scripted-receiver.ts';
import type { SlackDriver } from '../../contract/slack-driver.ts';
import { openWorkspace } from './workspace-with-bot.ts';

let driver: SlackDriver;
let desk: ScriptedDesk;
let url: string;

beforeEach(async () => {
  ({ driver, desk } = await openWorkspace('http'));
  url = driver.chat.url ?? '';
});

const command = (trigger: string) => ({
  command: '/pve',
  text: 'whoami',
  trigger_id: trigger,
  user_id: 'U000ALICE',
  user_name: 'alice',
  channel_id: 'C000OPS',
  team_id: 'T000000001',
  response_url: `${driver.slack.world.origin}/response/none`,
});
const MENTION = { type: 'app_mention', user: 'U000ALICE', text: '<@U0000000BOT> ct list', channel: 'C000OPS' };
const eventWith = (id: string, more: object) => ({
  type: 'event_callback',
  team_id: 'T000000001',
  event_id: id,
  event: { ...MENTION, ...more },
});

// What is refused, and that nothing comes of it, is in test/attacks/webhooks.attack.test.ts.
test.each([
  ['a timestamp within five minutes', { skewSeconds: -290 }],
  [
    'a content type with a charset',
    { headers: { 'content-type': 'application/x-www-form-urlencoded; charset=utf-8' } },
  ],
])('%s is fine', async (_, forgery) => {
  expect((await driver.slack.deliverHttp(url, 'slash_commands', command('t1'), forgery)).status).toBe(200);
  await driver.until(() => desk.asks.length === 1);
});

test('a slash command of another name is not acknowledged', async () => {
  const other = { ...command('t2'), command: '/other' };
  expect((await driver.slack.deliverHttp(url, 'slash_commands', other)).status).toBe(404);
  expect(desk.asks).toEqual([]);
});

test('a replayed request is answered but not handled again', async () => {
  await driver.says('alice', 'ct list');
  await driver.until(() => desk.handled.length === 1);
  const again = await driver.slack.replay(url, driver.slack.sent[0]!);
  expect(again.status).toBe(409);
  await driver.says('alice', 'quorum');
  await driver.until(() => desk.handled.length === 2);
  expect(desk.handled).toEqual(['ct list', 'quorum']);
});

test('Slack checks the address of the app', async () => {
  const { slack } = driver;
  expect(await slack.deliverHttp(url, 'events_api', { type: 'url_verification', challenge: 'c4' })).toMatchObject({
    status: 200,
    json: { challenge: 'c4' },
  });
  expect((await slack.deliverHttp(url, 'slash_commands', { ssl_check: '1', token: 'x' })).status).toBe(200);
});

test('Slack tests the certificate without a signature, and nothing else gets through that way', async () => {
  const { slack } = driver;
  const unsigned = (body: object) => slack.deliverHttp(url, 'slash_commands', { ...body }, { signature: null });
  expect((await unsigned({ ssl_check: '1', token: 'x' })).status).toBe(200);
  expect((await unsigned({ ssl_check: '1' })).status).toBe(200);
  expect((await unsigned({ ssl_check: '0', token: 'x' })).status).toBe(401);
  expect((await unsigned({ ...command('t3'), ssl_check: '1' })).status).toBe(401);
  expect((await unsigned({ ssl_check: '1', payload: JSON.stringify(command('t4')) })).status).toBe(401);
  expect(desk.asks).toEqual([]);
});

test('what is not for us, too large or unreadable is refused without harm', async () => {
  const { slack } = driver;
  expect((await fetch(url)).status).toBe(405);
  expect((await fetch(url.replace('/slack/events', '/etc'), { method: 'POST', body: 'x' })).status).toBe(404);
  expect((await fetch(url, { method: 'POST', body: 'x'.repeat(1024 * 1024 + 1) })).status).toBe(413);
  const broken = await slack.deliverHttp(url, 'events_api', {}, { tamper: undefined, headers: {} });
  expect([200, 404]).toContain(broken.status);
  expect(desk.asks).toEqual([]);
});

test('an event that Slack delivers again is handled once', async () => {
  const event = eventWith('Ev1', { ts: '1.1' });
  const retry = { retryNum: 1, retryReason: 'http_timeout', skewSeconds: 1 };
  const { slack } = driver;
  const first = await slack.deliverHttp(url, 'events_api', event);
  const again = await slack.deliverHttp(url, 'events_api', event, retry);
  expect([first.status, again.status]).toEqual([200, 200]);
  await driver.until(() => driver.seen('bob').some((text) => text.includes('echo ct list')));
  expect(desk.asks).toHaveLength(1);
});

test('a mention that somebody edits, a bot’s and a thank-you run nothing', async () => {
  const { slack } = driver;
  const mention = async (id: string, more: object) => {
    expect((await slack.deliverHttp(url, 'events_api', eventWith(id, more))).status).toBe(200);
  };
  await mention('Ev2', { ts: '2.1', edited: { user: 'U000ALICE', ts: '9.1' } });
  await mention('Ev3', { ts: '2.2', bot_id: 'B1' });
  await mention('Ev4', { ts: '2.3', text: 'thanks <@U0000000BOT>!' });
  await mention('Ev5', { ts: '2.4', text: '<@U0000000BOT> quorum' });
  await driver.until(() => driver.seen('bob').some((text) => text.includes('echo quorum')));
  // The same message under another event id is the same delivery, which runs once.
  await mention('Ev6', { ts: '2.4', text: '<@U0000000BOT> quorum' });
  await driver.until(() => desk.asks.length > 1);
  expect(desk.asks.map(({ input }) => input)).toEqual([{ text: 'quorum' }, { text: 'quorum' }]);
  expect(new Set(desk.asks.map(({ delivery }) => delivery)).size).toBe(1);
});
