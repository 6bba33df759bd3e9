import { describe, expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { openRoom, plain } from './server-with-bot.ts';

test('a mention comes with the title for the lock screen, which stands once and stays current', async () => {
  const room = await openRoom();
  const { id } = room.discord.user('nina');
  const posted = await room.chat.post(room.place, { ...plain('Keep ovh2 off <@1>'), mentions: [id] }, 'key', false);
  expect(room.discord.message(posted.message).content).toBe(`<@${id}> Keep ovh2 off \\<@1\\>`);
  expect(room.titles()).toEqual([undefined]);
  await room.chat.update(posted, plain('Resolved'));
  expect(room.discord.message(posted.message).content).toBe(`<@${id}>`);
  expect(room.titles()).toEqual(['Resolved']);
});

describe('a message with a key', () => {
  test('is found again long after Discord has forgotten its nonce, and shows what is true now', async () => {
    const room = await openRoom();
    const first = await room.chat.post(room.place, plain('waiting'), 'card/q7f3k1', false);
    room.discord.clock.advance(60 * 60_000);
    const again = await room.again().post(room.place, plain('approved'), 'card/q7f3k1', true);
    expect(again).toEqual(first);
    expect(room.titles()).toEqual(['approved']);
  });

  test('is found behind a hundred others', async () => {
    const room = await openRoom();
    const first = await room.chat.post(room.place, plain('the one'), 'key', false);
    for (let at = 0; at < 120; at++) await room.chat.post(room.place, plain(`other ${at}`), `other-${at}`, false);
    room.discord.clock.advance(60 * 60_000);
    expect(await room.chat.post(room.place, plain('the one'), 'key', true)).toEqual(first);
  });

  test('is not taken for the message of somebody else who copied its reference', async () => {
    const room = await openRoom();
    const posted = await room.chat.post(room.place, plain('real'), 'key', false);
    const copy = room.discord.world.messages.find((one) => one.id === posted.message)!;
    const mallory = room.discord.user('mallory').id;
    room.discord.world.messages.push({ ...copy, id: room.discord.world.newId(), authorId: mallory, nonce: undefined });
    room.discord.clock.advance(60 * 60_000);
    expect(await room.chat.post(room.place, plain('real'), 'key', true)).toEqual(posted);
  });

  test('is posted once although Discord loses the answer again and again', async () => {
    const room = await openRoom();
    const lost = { kind: 'http', status: 502, stored: true } as const;
    room.discord.failNext('create-message', lost, lost, lost, lost);
    const failed = await failureOf(room.chat.post(room.place, plain('once'), 'key', false));
    expect(failed).toMatchObject({ kind: 'unavailable', sent: 'unknown', status: 502 });
    room.discord.clock.advance(60 * 60_000);
    await room.chat.post(room.place, plain('once'), 'key', true);
    expect(room.titles()).toEqual(['once']);
  });

  test('survives a connection that is cut in the middle', async () => {
    const room = await openRoom();
    room.discord.failNext('create-message', { kind: 'reset', stored: true });
    const outcome = await room.chat.post(room.place, plain('once'), 'key', false).catch(() => 'lost');
    if (outcome === 'lost') await room.chat.post(room.place, plain('once'), 'key', true);
    expect(room.titles()).toEqual(['once']);
  });

  test('stays in doubt when the channel cannot be searched', async () => {
    const room = await openRoom();
    const broken = { kind: 'http', status: 500, stored: false } as const;
    room.discord.failNext('list-messages', broken, broken, broken, broken);
    const failed = await failureOf(room.chat.post(room.place, plain('x'), 'key', true));
    expect(failed).toMatchObject({ kind: 'unavailable', sent: 'unknown' });
    expect(room.titles()).toEqual([]);
  });
});

test('details go into a thread that hangs on the message, which is started once', async () => {
  const room = await openRoom();
  const card = await room.chat.post(room.place, plain('Creating CT 112'), 'card/q7', false);
  const thread = { ...room.place, thread: card.message };
  const steps = [1, 2, 3].map((step) => room.chat.post(thread, plain(`Step ${step}`), `thread/q7/${step}`, step === 1));
  const first = (await Promise.all(steps))[0]!;
  expect(first).toMatchObject({ channel: room.place.channel, thread: card.message });
  expect(room.titles(card.message).sort()).toEqual(['Step 1', 'Step 2', 'Step 3']);
  await room.chat.update(first, plain('Step 1 done'));
  expect(room.titles(card.message)).toContain('Step 1 done');
  expect(room.discord.calls('create-thread').filter((call) => call.status === 201)).toHaveLength(1);
});

test.each([
  ['what its replies are about', 'Update 4 nodes', 'Update 4 nodes'],
  ['as much of that as fits', 'x'.repeat(120), `${'x'.repeat(99)}…`],
  ['a reply that an earlier release has queued', undefined, 'Moving CT 102: done'],
])('a thread is named after %s', async (_, threadName, expected) => {
  const room = await openRoom();
  const { message } = await room.chat.post(room.place, plain('Running'), 'card/q8', false);
  const reply = { ...plain('Moving CT 102: done'), threadName };
  await room.chat.post({ ...room.place, thread: message }, reply, 'thread/q8/1', false);
  expect(room.discord.world.channels.get(message)?.name).toBe(expected);
});

test('a channel that does not exist, and ids that are none, are refused with certainty', async () => {
  const room = await openRoom();
  const gone = { ...room.place, channel: '100000000000000001' };
  expect(await failureOf(room.chat.post(gone, plain('x'), 'k', false))).toMatchObject({
    kind: 'not-found',
    sent: 'refused',
  });
  const odd = { ...room.place, channel: '../users/@me' };
  expect(await failureOf(room.chat.post(odd, plain('x'), 'k', false))).toMatchObject({ kind: 'bad-input', sent: 'no' });
  const posted = { platform: 'discord' as const, channel: room.place.channel, message: '100000000000000001' };
  expect(await failureOf(room.chat.update(posted, plain('x')))).toMatchObject({ kind: 'not-found' });
});

test('a card for one person is never posted where many read', async () => {
  const room = await openRoom();
  const failed = await failureOf(room.chat.post(room.place, { ...plain('10.1.0.103'), private: true }, 'k', false));
  expect(failed).toMatchObject({ kind: 'internal', sent: 'no' });
  expect(room.titles()).toEqual([]);
});

test('a bot that never started posts, edits and stops all the same', async () => {
  const room = await openRoom();
  const chat = room.again();
  const posted = await chat.post(room.place, plain('one'), 'k', false);
  await chat.update(posted, plain('two'));
  await chat.stop();
  expect(room.titles()).toEqual(['two']);
});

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
