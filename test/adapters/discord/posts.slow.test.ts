import { describe, expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { openRoom, plain } from './server-with-bot.ts';

test('a thread that is locked goes on below one message of the channel, also after a lost answer', async () => {
  const room = await openRoom();
  const thread = room.discord.thread('night shift');
  room.discord.world.channels.get(thread)!.locked = true;
  const place = { ...room.place, thread };
  const first = await room.chat.post(place, plain('Card'), 'card/1', false);
  await room.chat.post(place, plain('Step 1'), 'step/1', false);
  await room.chat.post(place, plain('Step 2'), 'step/2', false);
  expect(room.titles()).toEqual(['Card']);
  expect(room.titles(first.message)).toEqual(['Step 1', 'Step 2']);
  room.discord.clock.advance(60 * 60_000);
  expect(await room.again().post(place, plain('Card'), 'card/1', true)).toEqual(first);
  expect(room.titles()).toEqual(['Card']);
});

test('a thread cannot begin below a deleted message: what was to stand there begins a new one', async () => {
  const room = await openRoom();
  const head = await room.chat.post(room.place, plain('Head'), 'card/1', false);
  room.discord.world.messages.find(({ id }) => id === head.message)!.deleted = true;
  const place = { ...room.place, thread: head.message };
  for (const n of [1, 2, 3]) await room.chat.post(place, plain(`Step ${n}`), `step/${n}`, false);
  expect(room.titles()).toEqual(['Step 1']);
});

test('a thread that the bot may not begin leaves its details away, and never fills the channel with them', async () => {
  const room = await openRoom();
  const head = await room.chat.post(room.place, plain('Head'), 'card/1', false);
  room.discord.deny('ops', 'CreatePublicThreads');
  const place = { ...room.place, thread: head.message };
  expect(await failureOf(room.chat.post(place, plain('Step 1'), 'step/1', false))).toMatchObject({
    kind: 'not-found',
    why: 'the bot lacks a permission in the channel (Discord: Missing Permissions, 50013)',
  });
  expect(room.titles()).toEqual(['Head']);
});

test('a channel that holds no messages is told by its name', async () => {
  const room = await openRoom();
  for (const [name, type, why] of [
    ['cases', 15, '#cases is a forum, where only threads can be posted'],
    ['Servers', 4, '#Servers is a category, which only holds channels'],
  ] as const) {
    const channel = room.discord.channel(name);
    room.discord.world.channels.get(channel)!.type = type;
    const failed = await failureOf(room.chat.post({ ...room.place, channel }, plain('x'), name, false));
    expect(failed).toMatchObject({ kind: 'refused', sent: 'refused', why, next: 'name a text channel in the config' });
  }
});

test('details for a thread that the bot may not write in are given up', async () => {
  const room = await openRoom();
  const thread = room.discord.thread('night shift');
  room.discord.deny('ops', 'SendMessagesInThreads');
  const failed = await failureOf(room.chat.post({ ...room.place, thread }, plain('Step 1'), 'step/1', false));
  expect(failed).toMatchObject({ kind: 'not-found', next: expect.stringContaining('Send Messages in Threads') });
});

describe('without Read Message History', () => {
  const lost = { kind: 'http', status: 502, stored: true } as const;

  test('a message that may have been posted is not posted a second time', async () => {
    const room = await openRoom();
    room.discord.failNext('create-message', lost, lost, lost, lost);
    await failureOf(room.chat.post(room.place, plain('once'), 'key', false));
    room.discord.deny('ops', 'ReadMessageHistory');
    // Discord knows it by its number for some minutes.
    await room.chat.post(room.place, plain('once, and newer'), 'key', true);
    expect(room.titles()).toEqual(['once, and newer']);
    room.discord.clock.advance(60 * 60_000);
    expect(await failureOf(room.again().post(room.place, plain('once'), 'key', true))).toMatchObject({
      kind: 'refused',
      sent: 'unknown',
      why: 'an earlier try may have posted it, and the bot may not read the messages there',
      next: 'give the bot Read Message History there',
    });
    expect(room.titles()).toEqual(['once, and newer']);
  });

  test('a message that surely was not posted comes, and so does the first one of a new channel', async () => {
    const room = await openRoom();
    await room.chat.post(room.place, plain('older'), 'older', false);
    room.discord.deny('ops', 'ReadMessageHistory');
    room.discord.failNext('create-message', { kind: 'error', error: 'no' });
    await failureOf(room.chat.post(room.place, plain('later'), 'key', false));
    await room.chat.post(room.place, plain('later'), 'key', true);
    expect(room.titles()).toEqual(['older', 'later']);
    const fresh = { ...room.place, channel: room.discord.channel('new') };
    room.discord.deny('new', 'ReadMessageHistory');
    await room.again().post(fresh, plain('first'), 'first', true);
    expect(room.titles('new')).toEqual(['first']);
  });
});
