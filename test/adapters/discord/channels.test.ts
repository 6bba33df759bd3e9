import { afterEach, beforeEach, expect, test } from 'vitest';
import { examineDiscord } from '../../../adapters/discord/doctor.ts';
import { createDiscord } from '../../../adapters/discord/index.ts';
import type { AdapterEvent } from '../../../src/core/log.ts';
import { menu, scriptedDesk } from '../../contract/scripted-receiver.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';

/** What `doctor` and the log say of the channels that the config names. */

let discord: FakeDiscord;
beforeEach(async () => {
  discord = await startDiscord();
});
afterEach(() => discord.stop());

const NAMED = 'name a text channel in the config';

function channel(name: string, type: number): string {
  const id = discord.channel(name);
  discord.world.channels.get(id)!.type = type;
  return id;
}

async function examined(...channels: string[]) {
  const { apiUrl, guildId, token: botToken } = discord;
  const findings = await examineDiscord({ botToken, guildId, apiUrl, channels, roles: [] }, menu);
  return findings
    .filter(({ about }) => about.startsWith('Discord: channel'))
    .map(({ state, says, remedy }) => [state, says, ...(remedy ? [remedy] : [])]);
}

test('a channel that takes no messages is told by its name and type', async () => {
  const ids = [channel('cases', 15), channel('shots', 16), channel('Servers', 4), channel('Hub', 14)];
  expect(await examined(discord.channel('ops'), ...ids)).toEqual([
    ['ok', 'the bot can post in #ops'],
    ['wrong', '#cases is a forum, where only threads can be posted', NAMED],
    ['wrong', '#shots is a media channel, where only threads can be posted', NAMED],
    ['wrong', '#Servers is a category, which only holds channels', NAMED],
    ['wrong', '#Hub is a directory of servers', NAMED],
  ]);
});

test('where no threads can be, messages are posted without their details', async () => {
  expect(await examined(channel('lounge', 2), discord.thread('night shift'))).toEqual([
    ['warning', '#lounge is a voice channel: details in threads are missing there', NAMED],
    ['warning', '#night shift is a thread: details in threads are missing there', NAMED],
  ]);
});

test('a permission that is missing is told as the settings of Discord call it', async () => {
  const ids = ['blind', 'mute', 'forgetful', 'flat'].map((name) => discord.channel(name));
  discord.deny('blind', 'ViewChannel');
  discord.deny('mute', 'SendMessages', 'EmbedLinks');
  discord.deny('forgetful', 'ReadMessageHistory');
  discord.deny('flat', 'CreatePublicThreads', 'SendMessagesInThreads');
  const remedy = 'Edit Channel, Permissions: allow it to the bot';
  expect(await examined(...ids)).toEqual([
    [
      'wrong',
      'the bot cannot view the channel (Discord: Missing Access, 50001)',
      expect.stringContaining('View Channel'),
    ],
    ['wrong', 'the bot lacks Send Messages, Embed Links in #mute', remedy],
    ['warning', 'the bot lacks Read Message History in #forgetful', remedy],
    ['warning', 'the bot lacks Create Public Threads, Send Messages in Threads in #flat', remedy],
  ]);
});

test('a role of the bot gives back what everybody lacks, and an administrator lacks nothing', async () => {
  const id = discord.channel('ops');
  const everybodyLacks = { id: discord.guildId, type: 0, allow: '0', deny: '3072' };
  const role = discord.role('bots');
  discord.world.channels.get(id)!.overwrites = [everybodyLacks];
  expect(await examined(id)).toEqual([
    ['wrong', 'the bot lacks View Channel, Send Messages in #ops', expect.any(String)],
  ]);
  discord.user('bascule', { roles: ['bots'] });
  discord.world.channels.get(id)!.overwrites = [everybodyLacks, { id: role, type: 0, allow: '3072', deny: '0' }];
  expect(await examined(id)).toEqual([['ok', 'the bot can post in #ops']]);
  discord.world.channels.get(id)!.overwrites = [everybodyLacks];
  discord.world.roles.get(role)!.permissions = '8';
  expect(await examined(id)).toEqual([['ok', 'the bot can post in #ops']]);
});

test('the log says at the start which channels of the config take no messages', async () => {
  const events: AdapterEvent[] = [];
  const { apiUrl, guildId, token: botToken } = discord;
  const forum = channel('cases', 15);
  const channels = [discord.channel('ops'), forum];
  const chat = createDiscord({ botToken, guildId, apiUrl, channels, log: (event) => events.push(event) });
  await chat.start(scriptedDesk());
  const says = `Discord: channel ${forum}: #cases is a forum, where only threads can be posted`;
  await expect.poll(() => events).toEqual([{ level: 'warn', says, next: NAMED }]);
  await chat.stop();
});
