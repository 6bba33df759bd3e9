import { type APIMessage, ComponentType } from 'discord.js';
import type { ChatHistory, ChatPosition, ShownCard } from '../../src/core/chat/chat.ts';
import { fail } from '../../src/core/failure.ts';
import type { DiscordApi } from './api.ts';
import { failedFromDiscordError } from './errors.ts';
import { discordChannelId } from './messages.ts';
import { isHistoryHidden } from './posts.ts';
import { COLOURS, refInCustomId } from './render.ts';

const PAGE_SIZE = 100;
const MAX_PAGES = 10;
const NOT_READ = 'The messages were not read';
const PROGRESS_BAR = /^[▰▱]+ (\d+)\//m;

/** Reads back what render.ts has written. */
export function createDiscordHistory(api: DiscordApi): ChatHistory {
  const explain = (error: unknown): never => {
    throw failedFromDiscordError(error, NOT_READ);
  };
  return {
    card: (posted) => api.message(discordChannelId(posted), posted.message).then(readCard, explain),
    cardsAfter: (place, position) => listCards(api, discordChannelId(place), position).catch(explain),
  };
}

async function listCards(api: DiscordApi, channel: string, { message, at }: ChatPosition): Promise<ShownCard[]> {
  // Ids grow with time, across all channels.
  const isNewer = ({ id, timestamp }: APIMessage) =>
    message === undefined ? Date.parse(timestamp) > at : BigInt(id) > BigInt(message);
  const found: APIMessage[] = [];
  for (let pages = 0; pages < MAX_PAGES && found.length === pages * PAGE_SIZE; pages++) {
    const page = await api.recentMessages(channel, PAGE_SIZE, found.at(-1)?.id);
    if (pages === 0 && page.length === 0 && (await isHistoryHidden(api, channel)))
      fail('refused', { what: NOT_READ, why: 'the bot lacks Read Message History there', next: 'give it that' });
    found.push(...page.filter(isNewer));
  }
  if (found.length === 0) return [];
  const own = await api.botUser();
  return found.filter(({ author }) => author.id === own.id).map(readCard);
}

function readCard({ components = [], content, embeds: [embed] }: APIMessage): ShownCard {
  const buttons = components.flatMap((row) => (row.type === ComponentType.ActionRow ? row.components : []));
  const stepsDone = PROGRESS_BAR.exec(embed?.description ?? content)?.[1];
  return {
    // Without Embed Links a card is text, which has no colour and ends with its footer in small print.
    footer: embed?.footer?.text ?? /-# (.*)$/.exec(content)?.[1]?.replaceAll('\\', '') ?? '',
    refs: buttons.flatMap((button) => ('custom_id' in button ? (refInCustomId(button.custom_id) ?? []) : [])),
    isBusy: embed && embed.color === COLOURS.busy,
    stepsDone: stepsDone === undefined ? undefined : Number(stepsDone),
  };
}
