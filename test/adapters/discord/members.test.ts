import { DiscordAPIError } from 'discord.js';
import { expect, test } from 'vitest';
import type { DiscordApi } from '../../../adapters/discord/api.ts';
import { createRoleLookup } from '../../../adapters/discord/members.ts';
import { failureOf } from '../../support/fakes/failures.ts';
import { cut, handClock } from './hand-clock.ts';
import { openRoom } from './server-with-bot.ts';

test('the roles of a person are those Discord tells now, the role of everybody included', async () => {
  const room = await openRoom();
  const [sre, dba] = [room.discord.role('sre'), room.discord.role('dba')];
  const alice = room.discord.user('alice', { roles: ['sre'] });
  const everyone = room.discord.guildId;
  expect(await room.chat.groupsOf(alice.id, [sre, dba, everyone])).toEqual([sre, everyone]);
  expect(await room.chat.groupsOf(alice.id, [])).toEqual([]);
});

test('the roles of a person are asked for once by many who want to know at the same time', async () => {
  const room = await openRoom();
  const alice = room.discord.user('alice', { roles: ['sre'] });
  await Promise.all(Array.from({ length: 10 }, () => room.chat.groupsOf(alice.id, [room.discord.role('sre')])));
  expect(room.discord.calls('get-member')).toHaveLength(1);
});

test('the roles of a person are none for somebody who is not in the server', async () => {
  const room = await openRoom();
  expect(await room.chat.groupsOf('100000000000000001', [room.discord.role('sre'), room.discord.guildId])).toEqual([]);
});

test('the roles of a person are unknown when Discord does not answer, which is not remembered', async () => {
  const room = await openRoom();
  const alice = room.discord.user('alice', { roles: ['sre'] });
  const broken = { kind: 'http', status: 503, stored: false } as const;
  room.discord.failNext('get-member', broken, broken, broken, broken);
  const asked = room.chat.groupsOf(alice.id, [room.discord.role('sre')]);
  expect(await failureOf(asked)).toMatchObject({ kind: 'unavailable' });
  expect(await room.chat.groupsOf(alice.id, [room.discord.role('sre')])).toEqual([room.discord.role('sre')]);
  expect(await failureOf(room.chat.groupsOf('../@me', []))).toMatchObject({ kind: 'bad-input' });
});

const lookupWith = (member: () => Promise<unknown>, clock: ReturnType<typeof handClock>) =>
  createRoleLookup({ member } as unknown as DiscordApi, '100000000000000001', clock);

test('a membership is asked for again once it is ten seconds old, counted from the question', async () => {
  const clock = handClock();
  let asked = 0;
  const { groupsOf } = lookupWith(async () => ({ roles: [`${++asked}`] }), clock);
  const ask = () => groupsOf('100000000000000002', ['1', '2']);
  expect(await ask()).toEqual(['1']);
  await clock.turn(10_000);
  expect(await ask()).toEqual(['1']);
  await clock.turn(1);
  expect(await ask()).toEqual(['2']);
});

test('the roles Discord told last are remembered for a week, and until it says that somebody has left', async () => {
  const clock = handClock();
  const gone = { code: 10007, message: 'Unknown Member' };
  const left = new DiscordAPIError(gone, gone.code, 404, 'GET', '/', { files: [], body: undefined });
  const answers = [{ roles: ['1'] }, cut(), { roles: ['1'] }, left];
  const member = async () => {
    const next = answers.shift();
    if (next instanceof Error) throw next;
    return next;
  };
  const { groupsOf, lastKnownGroupsOf } = lookupWith(member, clock);
  const who = '100000000000000002';
  expect(lastKnownGroupsOf(who, ['1'])).toEqual([]);
  await groupsOf(who, ['1']);
  await clock.turn(7 * 86_400_000);
  await expect(groupsOf(who, ['1'])).rejects.toThrow();
  expect(lastKnownGroupsOf(who, ['1', '2'])).toEqual(['1']);
  await clock.turn(1);
  expect(lastKnownGroupsOf(who, ['1'])).toEqual([]);
  await groupsOf(who, ['1']);
  expect(lastKnownGroupsOf(who, ['1'])).toEqual(['1']);
  await clock.turn(11_000);
  await groupsOf(who, ['1']);
  expect(lastKnownGroupsOf(who, ['1'])).toEqual([]);
});
