import { expect, test } from 'vitest';
import type { ButtonForm } from '../../../src/core/chat/card.ts';
import { menu } from '../../contract/scripted-receiver.ts';
import { destroyPrompt } from '../../support/fakes/sample-cards.ts';
import { openRoom, plain } from './server-with-bot.ts';

test('a replayed interaction is neither handled nor answered again', async () => {
  const room = await openRoom();
  const { interaction } = room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'echo ct list');
  room.discord.world.dispatch('INTERACTION_CREATE', interaction.payload);
  room.discord.user('alice').uses('quorum');
  await room.discord.shows('ops', 'echo quorum');
  expect(room.discord.calls('callback')).toHaveLength(2);
  expect(room.desk.asks).toHaveLength(2);
});

test('whoever is chosen in the member field becomes the person of the command', async () => {
  const entry = menu.find(({ name }) => name === 'ct list')!;
  const room = await openRoom([{ ...entry, options: [{ ...entry.options[0]!, name: 'person', takesPerson: true }] }]);
  const alice = room.discord.user('alice');
  alice.uses('ct list', { member: alice.id });
  await room.discord.shows('ops', 'echo ct list');
  expect(room.desk.asks).toMatchObject([{ input: { options: { person: `<@${alice.id}>` } } }]);
});

test('people in another server get nothing done', async () => {
  const room = await openRoom();
  const forged = room.discord.user('alice').uses('ct list').interaction;
  await room.discord.shows('ops', 'echo ct list');
  const payload = { ...forged.payload, id: room.discord.world.newId(), guild_id: room.discord.world.newId() };
  const fresh = { ...forged, id: payload.id, answered: undefined, token: 'bmV3.other', at: room.discord.clock.now() };
  room.discord.world.interactions.set('bmV3.other', fresh);
  room.discord.world.dispatch('INTERACTION_CREATE', { ...payload, token: 'bmV3.other' });
  await room.discord.shows('ops', 'another Discord server', { as: room.discord.user('alice').id });
  expect(room.desk.asks).toHaveLength(1);
});

test.each([
  ['has an outage', { unavailable: true }],
  ['is no longer cached', {}],
])('commands and clicks arrive while the server %s', async (_, state) => {
  const room = await openRoom();
  const { world } = room.discord;
  await room.chat.post(room.place, { ...plain('Stop?'), actions: [{ ref: 's1', label: 'Stop' }] }, 'k', false);
  world.dispatch('GUILD_DELETE', { id: world.guildId, ...state }, 1);
  room.discord.user('alice').clicks(room.discord.messages('ops')[0]!, 'Stop');
  room.discord.user('alice').uses('ct list');
  await room.discord.shows('ops', 'echo ct list');
  await room.discord.waitFor(() => room.desk.clicks.length === 1);
  expect(room.desk.asks[0]).toMatchObject({
    actor: { id: room.discord.user('alice').id, name: 'alice' },
    place: room.place,
  });
});

test('a form that comes too late to be opened asks to press again, and nothing is done', async () => {
  const room = await openRoom();
  let answer: (prompt: ButtonForm) => void = () => {};
  room.desk.prompt = () => new Promise((resolve) => (answer = resolve));
  await room.chat.post(room.place, { ...plain('Destroy?'), actions: [{ ref: 'd1', label: 'Destroy' }] }, 'k', false);
  room.discord.user('alice').clicks(room.discord.messages('ops')[0]!, 'Destroy');
  await room.discord.waitFor(() => room.discord.calls('callback').length > 0, 'an answer in time');
  answer(destroyPrompt);
  await room.discord.shows('ops', 'press the button again', { as: room.discord.user('alice').id });
  expect(room.desk.clicks).toEqual([]);
});

test('a desk that breaks does not break the next command', async () => {
  const room = await openRoom();
  const { command } = room.desk;
  room.desk.command = async () => {
    throw new Error('a bug');
  };
  room.discord.user('alice').uses('ct list');
  await room.discord.waitFor(() => room.events.some((event) => event.level === 'warn'));
  expect(room.events.at(-1)).toMatchObject({
    reason: 'an error in Bascule (Error)',
    stack: expect.stringContaining('a bug'),
  });
  room.desk.command = command;
  room.discord.user('alice').uses('quorum');
  await room.discord.shows('ops', 'echo quorum');
});
