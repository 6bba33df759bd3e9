import { expect, test } from 'vitest';
import { openRoom } from './server-with-bot.ts';

test('a lost answer to the acknowledgement does not lose the command', async () => {
  const room = await openRoom();
  room.discord.failNext('callback', { kind: 'http', status: 502, stored: true });
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'echo ct list');
  expect(room.desk.handled).toEqual(['ct list']);
});

test.each([
  { kind: 'rate-limited', retryAfter: 0.01 },
  { kind: 'reset', stored: false },
  { kind: 'http', status: 500, stored: false },
] as const)('an acknowledgement is sent once more after the fault $kind', async (fault) => {
  const room = await openRoom();
  room.discord.failNext('callback', fault);
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'echo ct list');
  expect(room.discord.calls('callback')).toHaveLength(2);
  expect(room.desk.handled).toEqual(['ct list']);
});

test('commands that come together are all acknowledged and answered, each once', async () => {
  const room = await openRoom();
  const asked = Array.from({ length: 10 }, () => room.discord.user('alice').uses('quorum'));
  await room.discord.waitFor(() => asked.every(({ answers }) => answers.some(({ loading }) => !loading)));
  expect(room.discord.calls('callback')).toHaveLength(10);
  expect(room.desk.asks).toHaveLength(10);
});

test('a command whose acknowledgement Discord refused does not run: the person was told that it failed', async () => {
  const room = await openRoom();
  room.discord.failNext('callback', { kind: 'error', error: 'Unknown interaction' });
  room.discord.user('alice').uses('ct list');
  await room.discord.waitFor(() => room.events.some((event) => event.level === 'warn'));
  expect(room.desk.asks).toEqual([]);
  expect(JSON.stringify(room.events)).not.toContain('aW50ZXJhY3Rpb24');
});
