import { expect, test } from 'vitest';
import { awaitedLater } from '../../support/awaited-later.ts';
import { cards } from '../../support/fakes/sample-cards.ts';
import { openRoom, plain } from './server-with-bot.ts';

test('an edit waits out a 429, survives a lost answer, and the last content wins', async () => {
  const room = await openRoom();
  const posted = await room.chat.post(room.place, cards.progress, 'run', false);
  room.discord.failNext(
    'edit-message',
    { kind: 'rate-limited', retryAfter: 0.2 },
    { kind: 'http', status: 502, stored: true },
  );
  const first = room.chat.update(posted, plain('first'));
  const others = Array.from({ length: 20 }, (_, at) => room.chat.update(posted, plain(`content ${at}`)));
  await Promise.all([first, ...others]);
  expect(room.titles()).toEqual(['content 19']);
  const bodies = new Set(room.discord.calls('edit-message').map((call) => JSON.stringify(call.body)));
  expect(bodies.size).toBe(2);
});

test('stopping sends the last content without waiting for its turn', async () => {
  const room = await openRoom();
  const posted = await room.chat.post(room.place, cards.progress, 'run', false);
  await room.chat.update(posted, plain('first'));
  const last = awaitedLater(room.chat.update(posted, plain('last')));
  await room.chat.stop();
  await last;
  expect(room.titles()).toEqual(['last']);
});
