import { describe, expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { PostedMessage } from '../../../src/core/chat/chat.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { answered, busy, openRoom, plain, shownTo } from './server-with-bot.ts';

const secret = (title: string): Card => ({ title, tone: 'plain', private: true });

test('a private answer to a command that is public by default leaves nothing behind for others', async () => {
  const room = await openRoom();
  room.desk.answers.set('ct list', secret('No such node'));
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'No such node', { as: room.discord.user('alice').id });
  await room.discord.waitFor(() => room.discord.calls('delete-original').length > 0);
  expect(shownTo(room)).toEqual([]);
  expect(shownTo(room, room.discord.user('alice').id)).toEqual(['No such node']);
});

test('a public answer to a private command becomes a message of the channel', async () => {
  const room = await openRoom();
  room.desk.answers.set('whoami', plain('Everybody may know'));
  room.discord.user('alice').uses('whoami');
  await room.discord.shows('ops', 'Everybody may know');
  await room.discord.waitFor(() => room.discord.calls('delete-original').length > 0);
  expect(shownTo(room, room.discord.user('alice').id)).toEqual(['Everybody may know']);
});

test('several answers to one command come one after the other, each to whom it is for', async () => {
  const room = await openRoom();
  const posted: (PostedMessage | undefined)[] = [];
  room.desk.command = async (ask) => {
    const answers = [ask.reply(plain('One')), ask.reply(secret('Two')), ask.reply(plain('Three'), 'key-3')];
    posted.push(...(await Promise.all(answers)));
  };
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'Three');
  await room.discord.waitFor(() => posted.length === 3);
  expect(shownTo(room, room.discord.user('alice').id)).toEqual(['One', 'Two', 'Three']);
  expect(shownTo(room)).toEqual(['One', 'Three']);
  expect(posted[1]).toBeUndefined();
  expect(room.discord.message(posted[2]!.message).nonce).toBeDefined();
});

test('an answer is edited after its 15 minutes, and by a bot that was restarted', async () => {
  const room = await openRoom();
  let posted: PostedMessage | undefined;
  room.desk.command = async (ask) => {
    posted = await ask.reply(plain('Creating'), 'run-1');
  };
  room.discord.user('alice').uses('ct list');
  await room.discord.waitFor(() => posted);
  room.discord.clock.advance(16 * 60_000);
  await room.chat.update(posted!, plain('Created'));
  expect(shownTo(room)).toEqual(['Created']);
  await room.again().update(JSON.parse(JSON.stringify(posted)) as PostedMessage, plain('Created and replicated'));
  expect(shownTo(room)).toEqual(['Created and replicated']);
});

test('an answer that takes longer than 15 minutes still comes, by the bot itself', async () => {
  const room = await openRoom();
  room.desk.command = async (ask) => {
    room.discord.clock.advance(16 * 60_000);
    await ask.reply(plain('At last'));
  };
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'At last');
  expect(shownTo(room)).toEqual(['At last']);
});

test('a private answer that comes too late is a failure, never a public message', async () => {
  const room = await openRoom();
  let failed: ReturnType<typeof failureOf> | undefined;
  room.desk.command = async (ask) => {
    room.discord.clock.advance(16 * 60_000);
    failed = failureOf(ask.reply(secret('10.1.0.103')));
    await failed;
  };
  room.discord.user('alice').uses('whoami');
  await room.discord.waitFor(() => failed);
  expect(await failed).toMatchObject({ kind: 'refused', next: expect.stringContaining('15 minutes') });
  expect(JSON.stringify(room.discord.messages('ops'))).not.toContain('10.1.0');
});

test('an answer stays private when the message that announced it cannot be removed', async () => {
  const room = await openRoom();
  room.desk.answers.set('ct list', secret('10.1.0.103'));
  room.discord.failNext('delete-original', { kind: 'error', error: 'no' });
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', '10.1.0.103', { as: room.discord.user('alice').id });
  await room.discord.waitFor(() => room.events.some((event) => event.level === 'warn'));
  expect(shownTo(room)).toEqual(['Answered privately']);
});

test('an answer that could not be sent in private is never sent in public', async () => {
  const room = await openRoom();
  room.discord.failNext('follow-up', { kind: 'error', error: 'no' });
  let failed: ReturnType<typeof failureOf> | undefined;
  room.desk.command = async (ask) => {
    failed = failureOf(ask.reply(secret('10.1.0.103')));
    await failed;
  };
  room.discord.user('alice').uses('ct list');
  await room.discord.waitFor(() => failed);
  expect(await failed).toMatchObject({ what: 'The answer was not shown', sent: 'refused' });
  expect(JSON.stringify(room.discord.messages('ops'))).not.toContain('10.1.0');
});

test('stopping waits for the answers that are on their way', async () => {
  const room = await openRoom();
  let finish: (() => void) | undefined;
  room.desk.command = async (ask) => {
    await new Promise<void>((resolve) => (finish = resolve));
    await ask.reply(plain('The last answer'));
  };
  room.discord.user('alice').uses('ct list');
  await room.discord.waitFor(() => finish, 'a command under way');
  const stopped = room.chat.stop();
  finish?.();
  await stopped;
  expect(shownTo(room)).toEqual(['The last answer']);
});

describe('in a channel that the bot cannot view', () => {
  test('an answer for all to a command that is private by default is posted all the same', async () => {
    const room = await openRoom();
    room.discord.deny('ops', 'ViewChannel');
    const posted = await answered(room, 'whoami', busy('Everybody may know'), 'card/1');
    expect(room.titles()).toEqual(['Everybody may know']);
    await room.chat.update(posted, plain('Everybody knows'));
    expect(room.titles()).toEqual(['Everybody knows']);
    expect(room.discord.messages('ops', { as: room.discord.user('alice').id })).toHaveLength(1);
  });
});

test('where the bot may read but not write, a second answer to a command still comes', async () => {
  const room = await openRoom();
  room.discord.deny('ops', 'SendMessages');
  room.desk.command = async (ask) => {
    await ask.reply(plain('One'));
    await ask.reply(plain('Two'));
  };
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'Two');
  expect(room.titles()).toEqual(['One', 'Two']);
});
