import { expect, test } from 'vitest';
import { openRoom, plain, shownTo } from './server-with-bot.ts';

test('such a late answer finds its own place behind more than a page of other answers', async () => {
  const room = await openRoom();
  room.desk.command = async (ask) => {
    const { world, clock } = room.discord;
    const thinking = world.messages.at(-1)!;
    for (let n = 0; n < 150; n++) world.messages.push({ ...thinking, id: world.newId(), interactionId: world.newId() });
    clock.advance(16 * 60_000);
    await ask.reply(plain('At last'));
  };
  expect(room.discord.visibleText(await room.discord.user('alice').uses('ct list').answer())).toContain('At last');
});

test('such a late answer also comes where the bot may not read earlier messages', async () => {
  const room = await openRoom();
  room.discord.deny('ops', 'ReadMessageHistory');
  room.desk.command = async (ask) => {
    room.discord.clock.advance(16 * 60_000);
    await ask.reply(plain('At last'));
  };
  await room.discord.user('alice').uses('ct list').answer();
  expect(shownTo(room)).toEqual(['At last']);
});

test('such a late answer also comes when the answer to its acknowledgement was lost', async () => {
  const room = await openRoom();
  room.discord.failNext('callback', { kind: 'http', status: 502, stored: true });
  room.desk.command = async (ask) => {
    room.discord.clock.advance(16 * 60_000);
    await ask.reply(plain('At last'));
  };
  await room.discord.user('alice').uses('ct list').answer();
  expect(shownTo(room)).toEqual(['At last']);
});
