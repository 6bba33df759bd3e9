import { createDiscord, discordCommands } from '../../../adapters/discord/index.ts';
import type { Chat, ChatPlace, MenuEntry } from '../../../src/core/chat/chat.ts';
import type { AdapterEvent } from '../../../src/core/log.ts';
import { type ScriptedDesk, menu as samples, scriptedDesk } from '../../contract/scripted-receiver.ts';
import { tinyPng } from '../../support/fakes/sample-cards.ts';
import { type FakeDiscord, startDiscord } from '../../support/platforms/discord.ts';

export interface Room {
  readonly discord: FakeDiscord;
  readonly chat: Chat;
  readonly desk: ScriptedDesk;
  readonly place: ChatPlace;
  readonly events: AdapterEvent[];
  /** A second bot with the same token, as after a restart; not started. */
  again(): Chat;
  close(): Promise<void>;
}

/** A server with registered commands and a started bot in the channel `ops`. */
export async function openRoom(): Promise<Room> {
  const discord = await startDiscord();
  registered(discord, samples);
  const desk = scriptedDesk();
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
  const chat = again();
  await chat.start(desk);
  return {
    discord,
    chat,
    desk,
    place: { platform: 'discord', channel: discord.channel('ops') },
    events,
    again,
    async close() {
      for (const one of made) await one.stop();
      await discord.stop();
    },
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
