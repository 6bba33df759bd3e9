import {
  type APIApplication,
  type APIChannel,
  type APIGuildMember,
  type APIUser,
  ChannelType,
  type RESTAPIPartialCurrentUserGuild,
  Routes,
} from 'discord.js';
import { withRemedy } from '../../src/core/site/doctor-finding.ts';
import { visibleLine } from '../../src/core/text/untrusted.ts';
import { checkSnowflake } from './api.ts';
import { examineChannels } from './channels.ts';
import { failedFromDiscordError } from './errors.ts';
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
  /** The user name of the application's owner, unless a team owns it. */
  readonly owner?: string;
}

/** Every method throws Failed when Discord cannot be asked. */
export interface DiscordSetupClient {
  self(): Promise<DiscordSelf>;
  /** The servers that the bot has been invited to. */
  servers(): Promise<readonly DiscordNamed[]>;
  /** The channels in which messages can be posted, in no order. */
  channels(server: string): Promise<readonly DiscordNamed[]>;
  /** Why the bot cannot post there, and what to do; undefined: it can. */
  problemIn(server: string, channel: string): Promise<string | undefined>;
  /** Finds people by the beginning of their name. Unlike a list of all, that needs no privileged intent. */
  members(server: string, name: string): Promise<readonly DiscordNamed[]>;
  close(): void;
}

export function createDiscordSetupClient(botToken: string, apiUrl: string): DiscordSetupClient {
  const rest = newRest(apiUrl, botToken, 0);
  return {
    self: () =>
      explainErrors(async () =>
        readApplication((await rest.get(Routes.currentApplication())) as Partial<APIApplication>),
      ),
    servers: () =>
      explainErrors(async () => {
        const listed = (await rest.get(Routes.userGuilds())) as RESTAPIPartialCurrentUserGuild[];
        return listed.map(({ id, name }) => ({ id, name: visibleLine(name) }));
      }),
    channels: (server) =>
      explainErrors(async () => {
        const listed = (await rest.get(Routes.guildChannels(checkSnowflake(server)))) as APIChannel[];
        return listed
          .filter(({ type }) => type === ChannelType.GuildText || type === ChannelType.GuildAnnouncement)
          .map(({ id, name }) => ({ id, name: visibleLine(name ?? id) }));
      }),
    async problemIn(server, channel) {
      const [finding] = await examineChannels(rest, server, [channel]);
      if (finding?.state !== 'wrong') return undefined;
      return withRemedy(finding);
    },
    members: (server, name) =>
      explainErrors(async () => {
        const query = new URLSearchParams({ query: name.slice(0, 100), limit: '25' });
        const listed = (await rest.get(Routes.guildMembersSearch(checkSnowflake(server)), {
          query,
        })) as APIGuildMember[];
        return listed.filter(({ user }) => !user.bot).map(({ user, nick }) => readPerson(user, nick ?? undefined));
      }),
    close: () => closeRest(rest),
  };
}

const readApplication = ({ id = '', name = 'the bot', owner, team }: Partial<APIApplication>): DiscordSelf => ({
  application: id,
  name: visibleLine(name),
  owner: team ? undefined : owner?.username,
});

const readPerson = ({ id, username, global_name }: APIUser, nick?: string): DiscordNamed => ({
  id,
  name: visibleLine(nick ?? global_name ?? username),
  handle: visibleLine(username),
});

async function explainErrors<T>(work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    throw failedFromDiscordError(error, 'Discord was not asked');
  }
}

/** People often copy one of these instead of the token. */
const LOOKALIKES: readonly (readonly [RegExp, string])[] = [
  [/^\d{17,20}$/, 'the application id'],
  [/^[0-9a-f]{64}$/, 'the public key'],
  [/^[\w-]{32}$/, 'the client secret'],
];

/** Says what was pasted instead of a bot token; undefined where the text has the form of one. */
export function botTokenProblem(text: string): string | undefined {
  if (/^[\w-]{20,}\.[\w.-]{10,}$/.test(text)) return undefined;
  const [, kind = 'not a bot token'] = LOOKALIKES.find(([pattern]) => pattern.test(text)) ?? [];
  return `This is ${kind}. The bot token has three parts with dots between them: on the page Bot, press Reset Token`;
}
