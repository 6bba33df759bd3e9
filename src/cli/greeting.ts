import type { Config } from '../config/schema.ts';
import type { Chat, Place } from '../core/chat.ts';
import { type ChatService, configuredServices, isChatService, PLATFORMS } from '../core/platforms.ts';
import { placeKey, places } from '../messages/places.ts';
import { rootOf } from '../requests/planning.ts';
import { howToKeepRunning } from './how-to-call.ts';
import { print } from './print.ts';

/** What somebody at a terminal reads once the bot runs. */

/** Where the bot posts, and what to type there. */
export async function greeting(config: Config): Promise<string> {
  const clusters = Object.keys(config.clusters);
  const posts = new Map(clusters.flatMap((name) => places(config, name).map((place) => [placeKey(place), place])));
  const names = await Promise.all([...posts.values()].map((place) => nameOf(place, config)));
  const [first] = posts.values();
  const [platform = 'discord'] = configuredServices(config);
  return [
    '',
    `Bascule runs and monitors cluster ${clusters.join(', ')}.`,
    ...(names.length > 0 ? [`It posts in ${names.join(', ')}.`] : []),
    `Type ${first ? 'there' : 'in the chat'}: ${rootOf(first ?? { platform }, config)}quorum`,
    '',
    `Ctrl-C stops it. ${howToKeepRunning()}`,
    '',
  ].join('\n');
}

/** The same chat, which also prints where its first message went, once somebody knows that the bot runs. */
export function saysFirstPost(chat: Chat, config: Config, greeted: Promise<void>): Chat {
  let isFirst = true;
  const post: Chat['post'] = async (place, card, ...more) => {
    const posted = await chat.post(place, card, ...more);
    if (isFirst) {
      isFirst = false;
      void Promise.all([nameOf(place, config), greeted]).then(([name]) => print(`Posted in ${name}: ${card.title}`));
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

/** Milliseconds that a name is worth waiting for. */
const PATIENCE = 5000;

/** `#ops on Slack`; its id where the platform does not say the name. */
async function nameOf(place: Place, config: Config): Promise<string> {
  const late = new Promise<undefined>((resolve) => setTimeout(() => resolve(undefined), PATIENCE).unref());
  // Whatever else is wrong with the platform has a line of its own.
  const name = await Promise.race([channelName(place, config).catch(() => undefined), late]);
  return `${name === undefined ? place.channel : `#${name}`} on ${PLATFORMS[place.platform].name}`;
}

async function channelName({ platform, channel }: Place, config: Config): Promise<string | undefined> {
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
    const { newBot } = await import('../../adapters/discord/new-bot.ts');
    const bot = newBot(discord.botToken, discord.apiUrl);
    const channels = await bot.channels(discord.guild).finally(() => bot.close());
    return channels.find(({ id }) => id === channel)?.name;
  },
};
