import { expect, test } from 'vitest';
import { openRoom } from './server-with-bot.ts';

test('a command that another copy has answered first shows that copy, but a repeated answer of our own does not', async () => {
  const { again, chat, desk, discord } = await openRoom();
  discord.failNext('callback', { kind: 'http', status: 502, stored: true });
  discord.user('alice').uses('ct list');
  await discord.shows('ops', 'echo ct list');
  expect(await chat.findSecondCopy?.()).toBeUndefined();

  const other = again();
  await other.start(desk);
  discord.user('alice').uses('quorum');
  const found = async () => (await chat.findSecondCopy?.()) ?? other.findSecondCopy?.();
  await expect.poll(found).toMatchObject({ state: 'wrong' });
});
