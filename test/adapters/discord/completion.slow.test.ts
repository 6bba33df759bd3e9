import { expect, test } from 'vitest';
import { openRoom } from './server-with-bot.ts';

test('completion that fails leaves what was typed, and holds nobody up', async () => {
  const room = await openRoom();
  room.desk.complete = async () => {
    throw new Error('no cluster');
  };
  expect(await room.discord.user('alice').types('ct show', { vmid: '1' })).toEqual([{ name: '1', value: '1' }]);
  room.desk.complete = () => new Promise(() => {});
  expect(await room.discord.user('alice').types('ct show', { vmid: '1' })).toEqual([{ name: '1', value: '1' }]);
});

test('completion never offers more than 25 values, nor one that would have to be cut', async () => {
  const room = await openRoom();
  const values = ['x'.repeat(101), '', ...Array.from({ length: 30 }, (_, at) => `guest-${at}`)];
  room.desk.complete = async () => values.map((value) => ({ label: `${value} \u202E @everyone`, value }));
  const offered = await room.discord.user('alice').types('ct show', { vmid: 'g' });
  expect(offered).toHaveLength(23);
  expect(offered[0]).toMatchObject({ name: expect.stringContaining('\\u{202E}'), value: 'guest-0' });
});
