import { expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { openRoom, plain } from './server-with-bot.ts';

test('a token that Discord did not know for a moment works again afterwards', async () => {
  const room = await openRoom();
  const { token } = room.discord.world;
  room.discord.world.token = 'another';
  expect(await failureOf(room.chat.post(room.place, plain('x'), 'k', false))).toMatchObject({
    status: 401,
    sent: 'refused',
  });
  room.discord.world.token = token;
  await room.chat.post(room.place, plain('x'), 'k', false);
  expect(room.titles()).toEqual(['x']);
});
