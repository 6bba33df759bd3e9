import { describe, expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { openRoom, plain } from './server-with-bot.ts';

test('a mention comes with the title for the lock screen, and an edit keeps that title current', async () => {
  const room = await openRoom();
  const { id } = room.discord.user('nina');
  const posted = await room.chat.post(room.place, { ...plain('Keep ovh2 off <@1>'), mentions: [id] }, 'key', false);
  expect(room.discord.message(posted.message).content).toBe(`<@${id}> Keep ovh2 off \\<@1\\>`);
  await room.chat.update(posted, plain('Resolved'));
  expect(room.discord.message(posted.message).content).toBe(`<@${id}> Resolved`);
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
