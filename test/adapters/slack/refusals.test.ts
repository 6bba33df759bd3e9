import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import { type ScriptedDesk, scriptedDesk } from '../../contract/scripted-receiver.ts';
import { type SlackDriver, slackDriver } from '../../contract/slack-driver.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { cards } from '../../support/fakes/sample-cards.ts';

const card = (title: string): Card => ({ title, tone: 'plain' });

describe('what Slack refuses', () => {
  let driver: SlackDriver;
  let desk: ScriptedDesk;

  beforeEach(async () => {
    driver = await slackDriver('socket');
    desk = scriptedDesk();
    await driver.chat.start(desk);
  });
  afterEach(async () => {
    await driver.chat.stop();
    await driver.close();
  });

  const inDirectMessages = () => driver.slack.messages('DU000ALICE', { as: 'U000ALICE' }).map(driver.slack.visibleText);

  test.each([
    ['is_archived', 'the channel is archived'],
    ['restricted_action', 'the workspace does not let the app post there'],
    ['restricted_action_read_only_channel', 'the channel is read-only for the app'],
    ['restricted_action_thread_only_channel', 'the channel takes replies in threads only'],
    ['posting_to_channel_denied', 'the channel does not let the app post'],
  ])('a channel that says %s: whoever asked is answered alone, and told why', async (refuses, why) => {
    driver.slack.world.rules.set('C000OPS', { refuses });
    await driver.says('alice', 'ct list');
    await driver.until(() => driver.seen('alice').some((text) => text.includes('echo ct list')));
    expect(driver.seen('alice').join()).toContain(`I cannot post here: ${why}`);
    expect(driver.seen('bob')).toEqual([]);
  });

  test('a card with buttons goes on in direct messages where the channel takes none', async () => {
    driver.slack.world.rules.set('C000OPS', { refuses: 'restricted_action_read_only_channel' });
    desk.answers.set('ct list', cards.create);
    await driver.says('alice', 'ct list');
    await driver.until(() => driver.seen('alice').join().includes('It goes on in your direct messages with me'));
    expect(inDirectMessages().join()).toContain('create CT 112');
    expect(driver.seen('bob')).toEqual([]);
  });

  test('a mention in a locked thread is answered in direct messages', async () => {
    const { slack } = driver;
    const head = await driver.chat.post(driver.place, card('head'), 'head', false);
    slack.world.rules.set('C000OPS', { refuses: 'restricted_action_thread_locked' });
    slack.failNext('chat.postEphemeral', { kind: 'error', error: 'restricted_action_thread_locked' });
    slack.user('U000ALICE').says('ct list', { channel: 'C000OPS', threadTs: head.message });
    await driver.until(() => inDirectMessages().join().includes('echo ct list'));
    expect(inDirectMessages().join()).toContain('the thread is locked');
  });

  test('an alert with @here arrives without it where the workspace reserves it, and says so', async () => {
    driver.slack.world.rules.set('C000OPS', { noHere: true });
    const alert: Card = { ...card('Node UNREACHABLE: ovh2'), tone: 'bad', mentions: ['here', 'U0000BOB'] };
    const posted = await driver.chat.post(driver.place, alert, 'alert', false);
    expect(posted.note).toBe('@here is missing: the workspace does not let the app use it there');
    const [shown] = driver.slack.messages('C000OPS');
    expect(driver.slack.liveMarkup(shown!).mentions).toHaveLength(1);
    expect(driver.seen('bob').join()).toContain('@here is missing');
    await driver.chat.update(posted, { ...alert, title: 'Node UNREACHABLE: ovh2, ovh3' });
    expect(driver.seen('bob').join()).toContain('ovh2, ovh3');
  });

  test('an alarm whose form Slack refuses arrives as text', async () => {
    const alarm: Card = { ...card('Backup FAILED: 102 <!here>'), lines: ['No space left on device'], code: ['x'] };
    for (const error of ['invalid_blocks', 'msg_blocks_too_long', 'msg_too_long']) {
      driver.slack.failNext('chat.postMessage', { kind: 'error', error });
      const posted = await driver.chat.post(driver.place, alarm, error, false);
      const text = driver.slack.visibleText(driver.slack.message(posted.message));
      expect(text).toContain('No space left on device');
      expect(text).toContain('Buttons and tables are missing: Slack refused them.');
    }
    expect(driver.live()).toEqual([]);
    expect(driver.log.filter(({ level }) => level === 'error')).toHaveLength(3);
  });

  test('a channel with a new id is followed both ways, by the event or by what a refusal says', async () => {
    const { slack } = driver;
    slack.channel('C000NEW');
    slack.world.channels.delete('C000OPS');
    const event = { type: 'channel_id_changed', old_channel_id: 'C000OPS', new_channel_id: 'C000NEW' };
    const payload = { type: 'event_callback', event_id: 'EvMoved', team_id: slack.teamId, event };
    await slack.again({ kind: 'events_api', payload } as never).done;
    await driver.until(() => driver.log.some(({ says }) => says.includes('new id')));
    await driver.chat.post(driver.place, card('after the event'), 'event', false);
    slack.user('U000ALICE').says('/pve ct list', { channel: 'C000NEW' });
    await driver.until(() => desk.asks.length === 1);
    expect(desk.asks[0]!.place.channel).toBe('C000OPS');

    slack.world.rules.set('C000DEV', { movedTo: 'C000DEV2' });
    slack.channel('C000DEV2');
    await driver.chat.post(driver.elsewhere, card('after a refusal'), 'refusal', false);
    const texts = ['C000NEW', 'C000DEV2'].map((id) => slack.messages(id).map(slack.visibleText).join());
    expect(texts[0]).toContain('after the event');
    expect(texts[1]).toBe('after a refusal');
  });

  test('replies to a deleted message stand below the first of them, not side by side in the channel', async () => {
    const { slack } = driver;
    const head = await driver.chat.post(driver.place, card('head'), 'head', false);
    slack.world.messages.find(({ ts }) => ts === head.message)!.deleted = true;
    const thread = { ...driver.place, thread: head.message };
    const one = await driver.chat.post(thread, card('one'), 'one', false);
    const two = await driver.chat.post(thread, card('two'), 'two', false);
    const three = await driver.chat.post(thread, card('three'), 'three', false);
    expect([one.thread, two.thread, three.thread]).toEqual([undefined, one.message, one.message]);
    expect(slack.messages('C000OPS').filter(({ threadTs }) => threadTs === undefined)).toHaveLength(1);
  });

  test('a private answer to a button in a thread appears in that thread, or else in the channel', async () => {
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
    const { slack } = driver;
    slack.world.rules.set('D000PAIR', { refuses: 'channel_not_found' });
    slack.user('U000ALICE').says('/pve ct list', { channel: 'D000PAIR' });
    const text = slack.visibleText(await slack.shows('D000PAIR', 'echo ct list'));
    expect(text).toContain('I cannot post in direct messages between people');
    expect(text).not.toContain('/invite');
  });

  test('an edit arrives whole after block_mismatch and update_failed', async () => {
    const { chat, place, slack } = driver;
    slack.world.keepsRichText = true;
    const posted = await chat.post(place, { ...card('0'), lines: ['rich text'] }, 'run', false);
    slack.failNext('chat.update', { kind: 'error', error: 'update_failed' });
    await chat.update(posted, card('Done'));
    expect(driver.seen('bob').join().trim()).toBe('Done');
    expect(slack.calls('chat.update')).toHaveLength(3);
  });

  test('a picture that is refused for an unknown reason leaves its words, in a post and in an edit', async () => {
    const { chat, place, slack } = driver;
    const refusal = { kind: 'error', error: 'never_heard_of' } as const;
    const first = await chat.post(place, cards.calendar, 'first', false);
    await driver.until(() => driver.images('bob').length === 1);
    slack.failNext('chat.update', refusal);
    await chat.update(first, { ...cards.calendar, title: 'Edited' });
    expect(driver.seen('bob').join()).toContain('Edited');
    await driver.until(() => driver.images('bob').length === 1);
    slack.failNext('chat.postMessage', refusal);
    await chat.post(place, cards.calendar, 'second', false);
    expect(driver.seen('bob').at(-1)).toContain(cards.calendar.picture.alt);
  });

  test('a post that is found after a lost answer shows the newest card', async () => {
    driver.loseNextAnswer();
    await failureOf(driver.chat.post(driver.place, card('Running'), 'run', false));
    await driver.chat.post(driver.place, card('Done'), 'run', true);
    expect(driver.seen('bob')).toEqual(['Done']);
  });

  test.each([
    ['message_not_found', 'not-found'],
    ['cant_update_message', 'conflict'],
    ['edit_window_closed', 'conflict'],
    ['is_archived', 'refused'],
  ])('an edit that ends in %s is told as %s', async (error, kind) => {
    const posted = await driver.chat.post(driver.place, card('0'), 'run', false);
    driver.slack.failNext('chat.update', { kind: 'error', error });
    expect(await failureOf(driver.chat.update(posted, card('1')))).toMatchObject({ kind, sent: 'refused' });
  });
});
