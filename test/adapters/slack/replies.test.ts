import { expect, test } from 'vitest';
import { cards } from '../../support/fakes/sample-cards.ts';
import { card, openWorkspace } from './workspace-with-bot.ts';

test('where the app is no member the person is answered all the same and told how to invite it', async () => {
  const { driver, desk } = await openWorkspace();
  driver.slack.failNext('chat.postMessage', { kind: 'error', error: 'not_in_channel' });
  await driver.says('alice', 'ct list');
  await driver.until(() => driver.seen('bob').some((text) => text.includes('echo ct list')));
  expect(driver.seen('bob').join()).toContain('/invite @bascule');
  desk.answers.set('ct list', cards.create);
  driver.slack.failNext('chat.postMessage', { kind: 'error', error: 'not_in_channel' });
  await driver.says('alice', 'ct list');
  await driver.until(() => driver.seen('alice').some((text) => text.includes('create CT 112')));
  expect(driver.seen('bob').join()).not.toContain('create CT 112');
});

test('a response address that is used up is replaced by another way to the person', async () => {
  const { driver } = await openWorkspace();
  driver.slack.failNext('response_url', { kind: 'http', status: 404, stored: false });
  await driver.says('alice', 'whoami');
  await driver.until(() => driver.seen('alice').some((text) => text.includes('echo whoami')));
  expect(driver.seen('bob')).toEqual([]);
});

test('a private answer whose form Slack refuses with an answer 200 arrives as plain text, by the same address', async () => {
  const { driver } = await openWorkspace();
  driver.slack.failNext('response_url', { kind: 'error', error: 'invalid_blocks' });
  await driver.says('alice', 'whoami');
  await driver.until(() => driver.seen('alice').some((text) => text.includes('echo whoami')));
  expect(driver.seen('alice')).toHaveLength(1);
  expect(driver.seen('alice')[0]).toContain('Slack refused them');
  expect(driver.slack.calls('chat.postEphemeral')).toEqual([]);
  expect(driver.seen('bob')).toEqual([]);
});

test('a private answer that Slack refuses with an answer 200 takes another way to the person', async () => {
  const { driver } = await openWorkspace();
  driver.slack.failNext('response_url', { kind: 'error', error: 'used_url' });
  await driver.says('alice', 'whoami');
  await driver.until(() => driver.seen('alice').some((text) => text.includes('echo whoami')));
  expect(driver.slack.calls('chat.postEphemeral')).toHaveLength(1);
});

test('a private answer whose fate is unknown is not shown twice', async () => {
  const { driver } = await openWorkspace();
  driver.slack.failNext('response_url', { kind: 'http', status: 502, stored: true });
  await driver.says('alice', 'whoami');
  await driver.until(() => driver.log.some(({ says }) => says.includes('not handled')));
  expect(driver.seen('alice')).toHaveLength(1);
});

test.each([
  ['is_archived', 'the channel is archived'],
  ['restricted_action', 'the workspace does not let the app post there'],
  ['restricted_action_read_only_channel', 'the channel is read-only for the app'],
  ['restricted_action_thread_only_channel', 'the channel takes replies in threads only'],
  ['posting_to_channel_denied', 'the channel does not let the app post'],
])('a channel that says %s: whoever asked is answered alone, and told why', async (refuses, why) => {
  const { driver } = await openWorkspace();
  driver.slack.world.rules.set('C000OPS', { refuses });
  await driver.says('alice', 'ct list');
  await driver.until(() => driver.seen('alice').some((text) => text.includes('echo ct list')));
  expect(driver.seen('alice').join()).toContain(`I cannot post here: ${why}`);
  expect(driver.seen('bob')).toEqual([]);
});

test('a card with buttons goes on in direct messages where the channel takes none', async () => {
  const { driver, desk, inDirectMessages } = await openWorkspace();
  driver.slack.world.rules.set('C000OPS', { refuses: 'restricted_action_read_only_channel' });
  desk.answers.set('ct list', cards.create);
  await driver.says('alice', 'ct list');
  await driver.until(() => driver.seen('alice').join().includes('It goes on in your direct messages with me'));
  expect(inDirectMessages().join()).toContain('create CT 112');
  expect(driver.seen('bob')).toEqual([]);
});

test('a mention in a locked thread is answered in direct messages', async () => {
  const { driver, inDirectMessages } = await openWorkspace();
  const { slack } = driver;
  const head = await driver.chat.post(driver.place, card('head'), 'head', false);
  slack.world.rules.set('C000OPS', { refuses: 'restricted_action_thread_locked' });
  slack.failNext('chat.postEphemeral', { kind: 'error', error: 'restricted_action_thread_locked' });
  slack.user('U000ALICE').says('ct list', { channel: 'C000OPS', threadTs: head.message });
  await driver.until(() => inDirectMessages().join().includes('echo ct list'));
  expect(inDirectMessages().join()).toContain('the thread is locked');
});

test('a private answer to a button in a thread appears in that thread, or else in the channel', async () => {
  const { driver, desk } = await openWorkspace();
  const { chat, place, slack } = driver;
  const head = await chat.post(place, card('head'), 'head', false);
  const actions = [{ label: 'Details', ref: 'more' }];
  await chat.post({ ...place, thread: head.message }, { ...card('reply'), actions }, 'reply', false);
  desk.clickAnswers.set('more', card('the details'));
  const answers = () => slack.messages('C000OPS', { as: 'U000ALICE' }).filter(({ ephemeralTo }) => ephemeralTo);
  await driver.clicks('alice', 'Details');
  await driver.until(() => answers().length === 1);
  slack.failNext('chat.postEphemeral', { kind: 'error', error: 'not_in_channel' });
  await driver.clicks('alice', 'Details');
  await driver.until(() => answers().length === 2);
  expect(answers().map(({ threadTs }) => threadTs)).toEqual([head.message, undefined]);
});

test('in the direct messages of two people, nobody is told to invite the app', async () => {
  const { driver } = await openWorkspace();
  const { slack } = driver;
  slack.world.rules.set('D000PAIR', { refuses: 'channel_not_found' });
  slack.user('U000ALICE').says('/pve ct list', { channel: 'D000PAIR' });
  const text = slack.visibleText(await slack.shows('D000PAIR', 'echo ct list'));
  expect(text).toContain('I cannot post in direct messages between people');
  expect(text).not.toContain('/invite');
});
