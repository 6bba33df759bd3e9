import { type APIMessage, type APIThreadChannel, ChannelType, ComponentType, SnowflakeUtil } from 'discord.js';
import type { ChatHistory, ChatPlace, ChatPosition, ShownCard } from '../../src/core/chat/chat.ts';
import { fail } from '../../src/core/failure.ts';
import type { DiscordApi } from './api.ts';
import { failedFromDiscordError } from './errors.ts';
import { discordChannelId, toPosted } from './messages.ts';
import { isHistoryHidden } from './posts.ts';
import { COLOURS, decisionInCustomId, leadingMentions, refInCustomId } from './render.ts';

const PAGE_SIZE = 100;
const WITH_THREADS = [ChannelType.GuildText, ChannelType.GuildAnnouncement, ChannelType.GuildForum];
const NOT_READ = 'The messages were not read';
const PROGRESS_BAR = /^[▰▱]+ (\d+)\//m;

/** Reads back what render.ts has written. */
export function createDiscordHistory(api: DiscordApi): ChatHistory {
  const explain = (error: unknown): never => {
    throw failedFromDiscordError(error, NOT_READ);
  };
  return {
    card: (sent) => api.message(discordChannelId(sent), sent.message).then((one) => readCard(one, sent), explain),
    cardsAfter: (place, position) => listCards(api, place, position).catch(explain),
  };
}

async function listCards(api: DiscordApi, place: ChatPlace, { message, at }: ChatPosition): Promise<ShownCard[]> {
  // Ids grow with time, across all channels.
  const isNewer = (id: string) =>
    message === undefined ? SnowflakeUtil.timestampFrom(id) > at : BigInt(id) > BigInt(message);
  const channel = discordChannelId(place);
  const found: APIMessage[] = [];
  for (let pages = 0; found.length === pages * PAGE_SIZE; pages++) {
    const page = await api.recentMessages(channel, PAGE_SIZE, found.at(-1)?.id);
    if (pages === 0 && page.length === 0 && (await isHistoryHidden(api, channel)))
      fail('refused', { what: NOT_READ, why: 'the bot lacks Read Message History there', next: 'give it that' });
    found.push(...page.filter(({ id }) => isNewer(id)));
  }
  const own = found.length > 0 ? await api.botUser() : undefined;
  const cards = found.filter(({ author }) => author.id === own?.id).map((one) => readCard(one, place));
  for (const { id: thread, last_message_id: last } of place.thread ? [] : await listThreads(api, channel, at))
    if (last && isNewer(last)) cards.push(...(await listCards(api, { ...place, thread }, { message, at })));
  return cards;
}

/** Lists the threads of a channel that were open at some time since `at`. */
async function listThreads(api: DiscordApi, id: string, at: number): Promise<APIThreadChannel[]> {
  const channel = await api.channel(id);
  if (!WITH_THREADS.includes(channel.type) || !('guild_id' in channel) || !channel.guild_id) return [];
  const found = (await api.activeThreads(channel.guild_id)).threads.filter(({ parent_id }) => parent_id === id);
  let before: string | undefined;
  do {
    const { threads, has_more } = await api.archivedThreads(id, before);
    found.push(...threads);
    before = has_more ? threads.at(-1)?.thread_metadata?.archive_timestamp : undefined;
  } while (before && Date.parse(before) > at);
  return found;
}

function readCard({ components = [], content, embeds: [embed], id }: APIMessage, place: ChatPlace): ShownCard {
  const buttons = components.flatMap((row) => (row.type === ComponentType.ActionRow ? row.components : []));
  const ids = buttons.flatMap((button) => ('custom_id' in button ? button.custom_id : []));
  const stepsDone = PROGRESS_BAR.exec(embed?.description ?? content)?.[1];
  // Without Embed Links a card is text, which has no colour and ends with its footer in small print.
  const footer = embed?.footer?.text ?? /-# (.*)$/.exec(content)?.[1]?.replaceAll('\\', '') ?? '';
  // The title of such a card, and of one that mentions people, follows the mentions.
  const [heading = ''] = content.slice(leadingMentions(content).length).trim().split('\n');
  return {
    posted: toPosted(place, { id }),
    title: (embed?.title ?? heading.replace(/^\*\*(.*)\*\*$/, '$1')).replace(/\\(.)/g, '$1'),
    decision: decisionInCustomId(ids.at(-1) ?? ''),
    footer: footer.replace(/ · ref \w+$/, ''),
    refs: ids.flatMap((one) => refInCustomId(one) ?? []),
    isBusy: embed && embed.color === COLOURS.busy,
    stepsDone: stepsDone === undefined ? undefined : Number(stepsDone),
  };
}
