import { describe, expect, test } from 'vitest';
import { failureOf } from '../../support/fakes/failures.ts';
import { answered, busy, lastText, openRoom, plain } from './server-with-bot.ts';

const STOPS = 'this card stops changing 15 minutes after the last command or click';

describe('in a channel that the bot cannot view', () => {
  test('a card says for how long it will change, changes, and says no more of it when nothing is to come', async () => {
    const room = await openRoom();
    room.discord.deny('ops', 'ViewChannel');
    const posted = await answered(room, 'ct list', busy('Stopping 120'), 'card/1');
    expect(lastText(room)).toContain(STOPS);
    await room.chat.update(posted, busy('Stopping 120: step 2 of 2'));
    expect(lastText(room)).toContain('step 2 of 2');
    expect(lastText(room)).toContain(STOPS);
    await room.chat.update(posted, plain('Stopped: 120'));
    expect(room.titles()).toEqual(['Stopped: 120']);
    expect(lastText(room)).not.toContain(STOPS);
  });

  test('an answer that never changes says nothing of it', async () => {
    const room = await openRoom();
    room.discord.deny('ops', 'ViewChannel');
    await answered(room, 'ct list', busy('5 containers'));
    expect(lastText(room)).not.toContain(STOPS);
  });

  test('after 15 minutes the reason is told, and a click makes the card change again', async () => {
    const room = await openRoom();
    room.discord.deny('ops', 'ViewChannel');
    const posted = await answered(room, 'ct list', busy('Stopping 120'), 'card/1');
    room.discord.clock.advance(16 * 60_000);
    expect(await failureOf(room.chat.update(posted, busy('Step 2')))).toMatchObject({
      kind: 'refused',
      why: 'the bot cannot view the channel (Discord: Missing Access, 50001)',
      next: expect.stringContaining('give the bot View Channel'),
    });
    await room.discord.user('bob').clicks(room.discord.messages('ops')[0]!, 'Stop').acked();
    await room.discord.waitFor(() => room.desk.clicks.length === 1);
    await room.chat.update(posted, plain('Stopped: 120'));
    expect(room.titles()).toEqual(['Stopped: 120']);
  });
});

test('a card goes on changing when the bot loses the channel after it was posted', async () => {
  const room = await openRoom();
  const posted = await answered(room, 'ct list', busy('Stopping 120'), 'card/1');
  expect(lastText(room)).not.toContain(STOPS);
  room.discord.deny('ops', 'ViewChannel');
  await room.chat.update(posted, busy('Step 2'));
  expect(lastText(room)).toContain('Step 2');
  expect(lastText(room)).toContain(STOPS);
});
