import { expect, onTestFinished } from 'vitest';
import { createDiscord, discordCommands } from '../../../adapters/discord/index.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Chat, ChatPlace, MenuEntry, PostedMessage } from '../../../src/core/chat/chat.ts';
import type { AdapterEvent } from '../../../src/core/log.ts';
import { type ScriptedDesk, menu as samples, scriptedDesk } from '../../contract/scripted-receiver.ts';
import { tinyPng } from '../../support/fakes/sample-cards.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';

export const plain = (title: string): Card => ({ title, tone: 'plain' });

export interface Room {
  readonly discord: FakeDiscord;
  readonly chat: Chat;
  readonly desk: ScriptedDesk;
  readonly place: ChatPlace;
  readonly events: AdapterEvent[];
  /** A second bot with the same token, as after a restart; not started. */
  again(): Chat;
  titles(channel?: string): unknown[];
}

/** A server with registered commands and a started bot in the channel `ops`. The test fails if the bot breaks a rule of Discord. */
export async function openRoom(menu = samples): Promise<Room> {
  const discord = await startDiscord();
  registered(discord, menu);
  const desk = Object.assign(scriptedDesk(), { menu });
  const events: AdapterEvent[] = [];
  const made: Chat[] = [];
  const again = () => {
    const { token: botToken, guildId, apiUrl } = discord;
    const chat = createDiscord({
      botToken,
      guildId,
      apiUrl,
      draw: async () => tinyPng,
      log: (event) => events.push(event),
    });
    made.push(chat);
    return chat;
  };
  onTestFinished(async () => {
    const violations = [...discord.violations];
    for (const one of made) await one.stop();
    await discord.stop();
    expect(violations).toEqual([]);
  });
  const chat = again();
  await chat.start(desk);
  return {
    discord,
    chat,
    desk,
    place: { platform: 'discord', channel: discord.channel('ops') },
    events,
    again,
    titles: (channel = 'ops') => discord.messages(channel).map((message) => message.embeds[0]?.title),
  };
}

/** Puts the commands where `bascule setup discord` leaves them. */
export function registered(discord: FakeDiscord, menu: readonly MenuEntry[]): void {
  discord.world.commands.guild = discordCommands(menu).map((command) => ({
    type: 1,
    ...command,
    id: discord.world.newId(),
    application_id: discord.applicationId,
    guild_id: discord.guildId,
    version: discord.world.newId(),
  }));
}

export const busy = (title: string): Card => ({ title, tone: 'busy', actions: [{ ref: 'r1', label: 'Stop' }] });
export const lastText = (room: Room) => room.discord.visibleText(room.discord.messages('ops').at(-1)!);

/** Asks for a command, and returns the message that answers it. */
export async function answered(room: Room, command: string, card: Card, key?: string): Promise<PostedMessage> {
  let posted: PostedMessage | undefined;
  room.desk.command = async (ask) => {
    posted = await ask.reply(card, key);
  };
  room.discord.user('alice').uses(command);
  return await room.discord.waitFor(() => posted, 'an answer');
}

export const shownTo = (room: Room, as?: string) =>
  room.discord.messages('ops', { as }).map((message) => room.discord.visibleText(message).split('\n')[0]);
