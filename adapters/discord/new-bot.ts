import {
  type APIApplication,
  type APIChannel,
  type APIGuildMember,
  type APIUser,
  ChannelType,
  type RESTAPIPartialCurrentUserGuild,
  Routes,
} from 'discord.js';
import { visible } from '../../src/core/text/untrusted.ts';
import { snowflake } from './api.ts';
import { examineChannels } from './channels.ts';
import { explained } from './errors.ts';
import { closeRest, newRest } from './rest.ts';

/** What `bascule init` asks Discord, so that nobody has to copy an id. */

export interface DiscordNamed {
  readonly id: string;
  readonly name: string;
  readonly handle?: string;
}

export interface DiscordSelf {
  readonly application: string;
  readonly name: string;
  /** Who made the application, if it is no team. */
  readonly owner?: string;
}

/** Each throws Failed. */
export interface NewBot {
  self(): Promise<DiscordSelf>;
  /** Where the bot has been invited. */
  servers(): Promise<readonly DiscordNamed[]>;
  /** Where messages can be posted, in no order. */
  channels(server: string): Promise<readonly DiscordNamed[]>;
  /** Why the bot cannot post there, and what to do; undefined: it can. */
  problemIn(server: string, channel: string): Promise<string | undefined>;
  /** People whose name begins so. It needs no privileged intent, as a list of all would. */
  members(server: string, name: string): Promise<readonly DiscordNamed[]>;
  close(): void;
}

export function newBot(botToken: string, apiUrl: string): NewBot {
  const rest = newRest(apiUrl, botToken, 0);
  return {
    self: () => ask(async () => selfOf((await rest.get(Routes.currentApplication())) as Partial<APIApplication>)),
    servers: () =>
      ask(async () => {
        const all = (await rest.get(Routes.userGuilds())) as RESTAPIPartialCurrentUserGuild[];
        return all.map(({ id, name }) => ({ id, name: visible(name) }));
      }),
    channels: (server) =>
      ask(async () => {
        const all = (await rest.get(Routes.guildChannels(snowflake(server)))) as APIChannel[];
        return all
          .filter(({ type }) => type === ChannelType.GuildText || type === ChannelType.GuildAnnouncement)
          .map(({ id, name }) => ({ id, name: visible(name ?? id) }));
      }),
    async problemIn(server, channel) {
      const [found] = await examineChannels(rest, server, [channel]);
      return found?.state === 'wrong' ? `${found.says}. Next: ${found.remedy ?? 'run bascule doctor'}` : undefined;
    },
    members: (server, name) =>
      ask(async () => {
        const query = new URLSearchParams({ query: name.slice(0, 100), limit: '25' });
        const all = (await rest.get(Routes.guildMembersSearch(snowflake(server)), { query })) as APIGuildMember[];
        return all.filter(({ user }) => !user.bot).map(({ user, nick }) => personOf(user, nick ?? undefined));
      }),
    close: () => closeRest(rest),
  };
}

const selfOf = ({ id = '', name = 'the bot', owner, team }: Partial<APIApplication>): DiscordSelf => ({
  application: id,
  name: visible(name),
  ...(owner && !team ? { owner: owner.username } : {}),
});

const personOf = ({ id, username, global_name }: APIUser, nick?: string): DiscordNamed => ({
  id,
  name: visible(nick ?? global_name ?? username),
  handle: visible(username),
});

async function ask<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw explained(error, 'Discord was not asked');
  }
}

/** By how it looks: what people copy instead of the token. */
const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^\d{17,20}$/, 'the application id'],
  [/^[0-9a-f]{64}$/, 'the public key'],
  [/^[\w-]{32}$/, 'the client secret'],
];

/** What was pasted instead, in a sentence; undefined: it has the form of a bot token. */
export function notABotToken(text: string): string | undefined {
  if (/^[\w-]{20,}\.[\w.-]{10,}$/.test(text)) return undefined;
  const [, kind = 'not a bot token'] = KINDS.find(([pattern]) => pattern.test(text)) ?? [];
  return `This is ${kind}. The bot token has three parts with dots between them: on the page Bot, press Reset Token`;
}
