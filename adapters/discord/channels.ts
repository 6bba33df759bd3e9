import {
  type APIChannel,
  type APIGuildChannel,
  type APIGuildMember,
  type APIRole,
  type APIUser,
  ChannelType,
  PermissionFlagsBits,
  type REST,
  Routes,
} from 'discord.js';
import type { ChatFindings } from '../../src/core/chat/chat.ts';
import { type DoctorFinding, failedChatFinding } from '../../src/core/site/doctor-finding.ts';
import { checkSnowflake } from './api.ts';
import { failedFromDiscordError } from './errors.ts';
import { OPTIONAL_PERMISSIONS, REQUIRED_PERMISSIONS } from './invitation.ts';

/** Checks whether the bot can post in the channels of the config, by their type and by its permissions there. */

const NAME_A_TEXT_CHANNEL = 'name a text channel in the config';

const NO_MESSAGES: ReadonlyMap<ChannelType, string> = new Map([
  [ChannelType.GuildForum, 'is a forum, where only threads can be posted'],
  [ChannelType.GuildMedia, 'is a media channel, where only threads can be posted'],
  [ChannelType.GuildCategory, 'is a category, which only holds channels'],
  [ChannelType.GuildDirectory, 'is a directory of servers'],
]);

/** In a channel of these types messages can be posted, but no thread can start from them. */
const NO_THREADS: ReadonlyMap<ChannelType, string> = new Map([
  [ChannelType.GuildVoice, 'is a voice channel'],
  [ChannelType.GuildStageVoice, 'is a stage channel'],
  [ChannelType.PublicThread, 'is a thread'],
  [ChannelType.PrivateThread, 'is a thread'],
  [ChannelType.AnnouncementThread, 'is a thread'],
]);

/** Without another permission, threads or history are missing, but alerts still arrive. */
const NEEDED_TO_POST =
  PermissionFlagsBits.ViewChannel | PermissionFlagsBits.SendMessages | PermissionFlagsBits.EmbedLinks;

interface BotMember {
  readonly id: string;
  readonly roles: readonly string[];
  /** These hold on the whole server, before the overwrites of a channel. */
  readonly permissions: bigint;
}

export async function examineChannels(
  rest: REST,
  guildId: string,
  channels: readonly string[],
): Promise<readonly DoctorFinding[]> {
  if (channels.length === 0) return [];
  const bot = fetchBotMember(rest, guildId);
  // The finding of each channel reports this error. If no channel can be read, nobody would await it.
  bot.catch(() => {});
  return await Promise.all(
    channels.map(async (id) => {
      const about = `Discord: channel ${id}`;
      try {
        const channel = (await rest.get(Routes.channel(checkSnowflake(id)))) as APIChannel;
        return { about, ...judgeChannel(channel, guildId, await bot) };
      } catch (error) {
        return failedChatFinding(about, failedFromDiscordError(error, about).failure);
      }
    }),
  );
}

/** The part of `doctor` that the running bot repeats. */
export async function examineDiscordPosting(
  rest: REST,
  guildId: string,
  ids: readonly string[],
): Promise<ChatFindings> {
  const about = 'Discord: bot token';
  try {
    await rest.get(Routes.user('@me'));
  } catch (error) {
    return { token: failedChatFinding(about, failedFromDiscordError(error, about).failure), channels: new Map() };
  }
  const findings = await examineChannels(rest, guildId, ids);
  const channels = new Map(ids.map((id, index) => [id, findings[index]]));
  return { token: { about, state: 'ok', says: 'accepted' }, channels };
}

async function fetchBotMember(rest: REST, guildId: string): Promise<BotMember> {
  const { id } = (await rest.get(Routes.user('@me'))) as APIUser;
  const { roles } = (await rest.get(Routes.guildMember(checkSnowflake(guildId), id))) as APIGuildMember;
  const serverRoles = (await rest.get(Routes.guildRoles(guildId))) as APIRole[];
  // Everybody has the role that carries the server's own id.
  const botRoles = serverRoles.filter((role) => role.id === guildId || roles.includes(role.id));
  return { id, roles, permissions: botRoles.reduce((sum, { permissions }) => sum | BigInt(permissions), 0n) };
}

const channelName = ({ id, name }: APIChannel): string => `#${name ?? id}`;

/** Says why nothing can be posted in the channel (`#cases is a forum, …`); undefined where something can. */
export function whyChannelTakesNoMessages(channel: APIChannel): string | undefined {
  const why = NO_MESSAGES.get(channel.type);
  return why && `${channelName(channel)} ${why}`;
}

function judgeChannel(channel: APIChannel, guildId: string, bot: BotMember): Omit<DoctorFinding, 'about'> {
  const name = channelName(channel);
  if (!('guild_id' in channel) || channel.guild_id !== guildId)
    return { state: 'wrong', says: `${name} is not on the server that the config names`, remedy: NAME_A_TEXT_CHANNEL };
  const says = whyChannelTakesNoMessages(channel);
  if (says) return { state: 'wrong', says, remedy: NAME_A_TEXT_CHANNEL, blocksPosts: true };
  const threadless = NO_THREADS.get(channel.type);
  if (threadless)
    return {
      state: 'warning',
      says: `${name} ${threadless}: details in threads are missing there`,
      remedy: NAME_A_TEXT_CHANNEL,
    };
  const granted = permissionsIn(channel as APIGuildChannel, guildId, bot);
  const lacking = (wanted: Record<string, bigint>) =>
    Object.entries(wanted)
      .filter(([, bit]) => (granted & bit) === 0n)
      .map(([permission]) => permission);
  const needed = lacking(REQUIRED_PERMISSIONS);
  const useful = lacking(OPTIONAL_PERMISSIONS);
  if (needed.length + useful.length === 0) return { state: 'ok', says: `the bot can post in ${name}` };
  const lacks = `the bot lacks ${[...needed, ...useful].join(', ')} in ${name}`;
  return {
    state: needed.length > 0 ? 'wrong' : 'warning',
    says: lacks,
    blocksPosts: (granted & NEEDED_TO_POST) !== NEEDED_TO_POST,
    remedy: 'Edit Channel, Permissions: allow it to the bot',
  };
}

/**
 * Overwrites apply in the order of Discord's docs ("Permission Overwrites"): everybody's, those of the roles together,
 * the bot's own.
 */
function permissionsIn({ permission_overwrites = [] }: APIGuildChannel, guildId: string, bot: BotMember): bigint {
  if ((bot.permissions & PermissionFlagsBits.Administrator) !== 0n) return ~0n;
  let granted = bot.permissions;
  for (const ids of [[guildId], bot.roles, [bot.id]]) {
    const overwrites = permission_overwrites.filter(({ id }) => ids.includes(id));
    const denied = overwrites.reduce((bits, { deny }) => bits | BigInt(deny), 0n);
    const allowed = overwrites.reduce((bits, { allow }) => bits | BigInt(allow), 0n);
    granted = (granted & ~denied) | allowed;
  }
  return granted;
}
