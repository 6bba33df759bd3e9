import type { Config } from '../config/schema.ts';
import type { Chat, ChatPlace } from '../core/chat/chat.ts';
import { type ChatService, configuredServices, isChatService, PLATFORMS } from '../core/chat/platforms.ts';
import { within } from '../core/waiting/within.ts';
import { noticePlaces, placeKey } from '../messages/places.ts';
import { commandPrefixAt } from '../requests/planning.ts';
import { howToKeepRunning } from './how-to-call.ts';
import { print } from './print.ts';

/** Says where the bot posts, and what to type there. */
export async function startupGreeting(config: Config): Promise<string> {
  const clusters = Object.keys(config.clusters);
  const alertPlaces = new Map(
    clusters.flatMap((name) => noticePlaces(config, name).map((place) => [placeKey(place), place])),
  );
  const names = await Promise.all([...alertPlaces.values()].map((place) => describeChannel(place, config)));
  const [first] = alertPlaces.values();
  const [platform = 'discord'] = configuredServices(config);
  const lines = ['', `Bascule runs and monitors cluster ${clusters.join(', ')}.`];
  if (names.length > 0) lines.push(`It posts in ${names.join(', ')}.`);
  const where = first ? 'there' : 'in the chat';
  // A cluster with one address may be a single node, for which quorum means nothing.
  const overview = Object.values(config.clusters).every(({ urls }) => urls.length > 1) ? 'quorum' : 'cluster status';
  lines.push(`Type ${where}: ${commandPrefixAt(first ?? { platform }, config)}${overview}`);
  lines.push('', `Ctrl-C stops it. ${howToKeepRunning()}`, '');
  return lines.join('\n');
}

/** Wraps a chat so that it prints where its first message went, once the greeting has been printed. */
export function withFirstPostPrinted(chat: Chat, config: Config, greeted: Promise<void>): Chat {
  let isFirst = true;
  const post: Chat['post'] = async (place, card, ...more) => {
    const posted = await chat.post(place, card, ...more);
    if (isFirst) {
      isFirst = false;
      void Promise.all([describeChannel(place, config), greeted]).then(([name]) =>
        print(`Posted in ${name}: ${card.title}`),
      );
    }
    return posted;
  };
  return new Proxy(chat, {
    get(target, name) {
      const value: unknown = name === 'post' ? post : Reflect.get(target, name, target);
      return typeof value === 'function' ? value.bind(target) : value;
    },
  });
}

/** A channel's name is not worth a longer wait. */
const NAME_TIMEOUT_MS = 5000;

/** Returns a text such as `#ops on Slack`. If the platform does not say the name, the id stands in for it. */
async function describeChannel(place: ChatPlace, config: Config): Promise<string> {
  // Whatever else is wrong with the platform has a line of its own.
  const name = await within(
    NAME_TIMEOUT_MS,
    channelName(place, config).catch(() => undefined),
  );
  const channel = name === undefined ? place.channel : `#${name}`;
  return `${channel} on ${PLATFORMS[place.platform].name}`;
}

async function channelName({ platform, channel }: ChatPlace, config: Config): Promise<string | undefined> {
  if (!isChatService(platform)) return undefined;
  return CHANNEL_NAME_READERS[platform](channel, config);
}

const CHANNEL_NAME_READERS: Record<ChatService, (channel: string, config: Config) => Promise<string | undefined>> = {
  async slack(channel, { slack }) {
    if (!slack) return undefined;
    const { slackChannelName } = await import('../../adapters/slack/directory.ts');
    return slackChannelName(slack.botToken, slack.apiUrl, channel);
  },
  async discord(channel, { discord }) {
    if (!discord) return undefined;
    const { createDiscordSetupClient } = await import('../../adapters/discord/setup-client.ts');
    const bot = createDiscordSetupClient(discord.botToken, discord.apiUrl);
    const channels = await bot.channels(discord.guild).finally(() => bot.close());
    return channels.find(({ id }) => id === channel)?.name;
  },
};
