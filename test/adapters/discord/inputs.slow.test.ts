import { expect, test } from 'vitest';
import { openRoom, plain } from './server-with-bot.ts';

test('a command asked in a thread is answered there, and its channel is the parent', async () => {
  const room = await openRoom();
  const root = await room.chat.post(room.place, plain('FAILOVER ovh2'), 'incident-1', false);
  const thread = { ...room.place, thread: root.message };
  await room.chat.post(thread, plain('Fenced'), 'incident-1/1', false);
  room.discord.user('alice').uses('ct list', {}, { channel: root.message });
  await room.discord.shows(root.message, 'echo ct list');
  expect(room.desk.asks[0]?.place).toEqual(thread);
});

test('a thread that the gateway never announced still has its parent as its channel', async () => {
  const room = await openRoom();
  const thread = room.discord.thread('private');
  room.discord.user('alice').uses('ct list', {}, { channel: thread });
  await room.discord.shows(thread, 'echo ct list');
  expect(room.desk.asks[0]?.place).toEqual({ ...room.place, thread });
});
