/**
 * Everything in which the chat platforms differ outside of their adapters. To add one, add its name to `Platform`: the
 * compiler then names every place that must be filled.
 */

export type Platform = 'slack' | 'discord' | 'web';

/** A platform with a section in the config and an adapter that `bascule start` opens. `web` is the page of the demo. */
export type ChatService = Exclude<Platform, 'web'>;

/** A channel or thread of a chat, by the platform's ids. */
export interface ChatPlace {
  readonly platform: Platform;
  readonly channel: string;
  readonly thread?: string;
}

interface PlatformTraits {
  /** What people call it. */
  readonly name: string;
  /** What people type before a command. */
  commandPrefix(config: { readonly slack?: { readonly command: string } }): string;
  /** Whether people can type only the commands of the short menu, so that cards must name no others. */
  hasShortMenu(config: { readonly discord?: { readonly shortMenu: boolean } }): boolean;
  /** Matches the id of an account within a text. */
  readonly accountId: RegExp;
  /** The chat takes a pasted command apart itself, and needs the name of every option for that. */
  readonly needsOptionNames?: true;
  /** Matches each of its ids that the config may list to be mentioned. */
  readonly mentionId: RegExp;
  /** Whether the channel is a conversation with the bot, which only one person sees. */
  isDirectChannel(channel: string): boolean;
  /** What stands for the channel in a post to the direct messages of an account. */
  directChannelOf?(account: string): string;
  /** Whether a link to one of its messages can be opened from another platform. */
  readonly hasPublicLinks: boolean;
}

interface ServiceTraits extends PlatformTraits {
  readonly channelId: RegExp;
  /** The id of a channel as it would stand in the YAML of the config. */
  readonly exampleChannel: string;
  /** The setting of a role that lists the groups whose members have it. */
  readonly groupsSetting: string;
  mentionOfGroup(group: string): string;
  /** The reverse; undefined where the id mentions no group. */
  groupOfMention(mention: string): string | undefined;
}

const SLACK_MENTION = /^([UWS][A-Z0-9]{4,}|here)$/;
const slashCommand: PlatformTraits['commandPrefix'] = ({ slack }) => `${slack?.command ?? '/pve'} `;

const SERVICES = {
  slack: {
    name: 'Slack',
    commandPrefix: slashCommand,
    hasShortMenu: () => false,
    accountId: /[UW][A-Z0-9]+/,
    mentionId: SLACK_MENTION,
    isDirectChannel: (channel) => /^[DUW]/.test(channel),
    directChannelOf: (account) => account,
    hasPublicLinks: true,
    channelId: /^[CDG][A-Z0-9]+$/,
    exampleChannel: 'C0123456789',
    groupsSetting: 'slackGroups',
    mentionOfGroup: (group) => group,
    groupOfMention: (mention) => (mention.startsWith('S') ? mention : undefined),
  },
  discord: {
    name: 'Discord',
    commandPrefix: () => '/',
    hasShortMenu: ({ discord }) => discord?.shortMenu === true,
    accountId: /\d+/,
    needsOptionNames: true,
    mentionId: /^(role:)?\d{17,20}$/,
    // The commands are registered on a server, so only the bot writes there.
    isDirectChannel: (channel) => channel.startsWith('@'),
    directChannelOf: (account) => `@${account}`,
    hasPublicLinks: true,
    channelId: /^\d{17,20}$/,
    exampleChannel: "'123456789012345678'",
    groupsSetting: 'discordRoles',
    mentionOfGroup: (group) => `role:${group}`,
    groupOfMention: (mention) => /^role:(.*)/.exec(mention)?.[1],
  },
} as const satisfies Record<ChatService, ServiceTraits>;

/** The settings of a role that list groups, one for each service. */
export type GroupsSetting = (typeof SERVICES)[ChatService]['groupsSetting'];

export const PLATFORMS: Readonly<
  Record<ChatService, ServiceTraits & { readonly groupsSetting: GroupsSetting }> & Record<'web', PlatformTraits>
> = {
  ...SERVICES,
  // The demo's page imitates Slack.
  web: {
    name: 'Web',
    commandPrefix: slashCommand,
    hasShortMenu: () => false,
    accountId: /[A-Za-z0-9_-]+(?:\.[A-Za-z0-9_-]+)*/,
    mentionId: SLACK_MENTION,
    isDirectChannel: () => false,
    hasPublicLinks: false,
  },
};

/** The order of the table is the order of preference. */
export const PLATFORM_IDS = Object.keys(PLATFORMS) as readonly Platform[];
export const CHAT_SERVICES = Object.keys(SERVICES) as readonly ChatService[];

export const isChatService = (name: string): name is ChatService => Object.hasOwn(SERVICES, name);

type ServiceSections = Readonly<Partial<Record<ChatService, object>>>;

export const configuredServices = (config: ServiceSections): readonly ChatService[] =>
  CHAT_SERVICES.filter((service) => config[service] !== undefined);

/** The groups, on all services, whose members have a role. */
export const groupsOfRole = (role: Readonly<Record<GroupsSetting, readonly string[]>>): readonly string[] =>
  CHAT_SERVICES.flatMap((service) => role[PLATFORMS[service].groupsSetting]);

const SHORTEST_SLACK_CHANNEL = 7;

/** The setting `channels:` lists bare ids. With one service there is no doubt; with several, the shape of the id decides. */
export function platformOfChannel(channel: string, config: ServiceSections): Platform {
  const services = configuredServices(config);
  const service = services.find((candidate) => PLATFORMS[candidate].channelId.test(channel)) ?? services[0];
  if (service !== undefined) return service;
  // The demo has no service in its config, and its channels have names.
  const isSlackId = channel.length >= SHORTEST_SLACK_CHANNEL && PLATFORMS.slack.channelId.test(channel);
  return isSlackId ? 'slack' : 'web';
}
