import type { APIMessage } from 'discord.js';
import { type Card, withoutPlanFile, withPictureAsText } from '../../src/core/chat/card.ts';
import type { ChatPlace, PostedMessage } from '../../src/core/chat/chat.ts';
import type { DiscordApi } from './api.ts';
import { EMPTY_MESSAGE, MISSING_PERMISSIONS, THREAD_ARCHIVED } from './error-codes.ts';
import { discordErrorCode, isTransient, isUnexplainedRefusal } from './errors.ts';
import { footerMarkOf, nonceOf } from './message-ids.ts';
import { type DiscordMessageBody, leadingMentions, renderEmbedMessage, renderTextMessage } from './render.ts';

/** Creates and edits the message of a card, with less on it where the bot lacks a permission. */

/** The id under which Discord keeps the messages of a place: to Discord, a thread is a channel of its own. */
export const discordChannelId = (place: Pick<ChatPlace, 'channel' | 'thread'>): string => place.thread ?? place.channel;

export function toPosted(place: Pick<ChatPlace, 'channel' | 'thread'>, message: Pick<APIMessage, 'id'>): PostedMessage {
  const inChannel: PostedMessage = { platform: 'discord', channel: place.channel, message: message.id };
  return place.thread === undefined ? inChannel : { ...inChannel, thread: place.thread };
}

type Send = (content: DiscordMessageBody) => Promise<APIMessage>;

const WHY_NO_FILES: ReadonlyMap<unknown, string> = new Map([
  [MISSING_PERMISSIONS, 'the bot lacks Attach Files in this channel'],
  [40005, 'it is too large for Discord'],
  [400001, 'Discord has limited uploads on this server'],
]);

/** Discord refuses the whole message for the sake of a file. The card then shows the description of its picture. */
export async function retryWithoutFiles<T>(card: Card, show: (card: Card) => Promise<T>): Promise<T> {
  try {
    return await show(card);
  } catch (error) {
    const { files = [], wholePlan } = card;
    const isUnexplained = isUnexplainedRefusal(error);
    if (card.picture && isUnexplained) return await retryWithoutFiles(withPictureAsText(card), show);
    const why = WHY_NO_FILES.get(discordErrorCode(error)) ?? (isUnexplained ? 'Discord refused it' : undefined);
    const wanted = wholePlan?.file ? [...files, wholePlan.file] : files;
    if ((!card.picture && wanted.length === 0) || why === undefined) throw error;
    const missing = wanted.map(({ name }) => `${name} is missing: ${why}.`);
    const { details = [], ...rest } = withoutPlanFile(withPictureAsText(card));
    // Details that find no room are left out from their end.
    return await show({ ...rest, files: [], details: [...missing, ...details] });
  }
}

/** Shows a card in a message that exists: as an embed, or where the bot may not send any, as text. */
export const editCard = (edit: Send, card: Card, mark?: string): Promise<APIMessage> =>
  retryWithoutFiles(card, (shown) => editAsEmbedOrText(edit, shown, mark));

async function editAsEmbedOrText(edit: Send, card: Card, mark?: string): Promise<APIMessage> {
  const withEmbed = renderEmbedMessage(card, mark);
  const message = await edit(withEmbed).catch((error: unknown) => {
    if (!isEmbedRefused(error)) throw error;
    return undefined;
  });
  if (!message?.embeds.length) return await edit(renderTextMessage(card, mark));
  // Beside its mentions, the message may still have an earlier title, or the card as text. The embed has the title now.
  // A request that no longer calls anybody does not keep the call above its result.
  const hasStoppedCalling = card.decision !== undefined && !card.mentions?.length;
  const content = withEmbed.content ?? (hasStoppedCalling ? '' : leadingMentions(message.content));
  if (content === message.content) return message;
  return await edit({ ...withEmbed, content });
}

/** Posts a card with the rights of the bot. */
export const createCard = (api: DiscordApi, channelId: string, card: Card, key: string): Promise<APIMessage> =>
  retryWithoutFiles(card, (shown) => createAsEmbedOrText(api, channelId, shown, key));

async function createAsEmbedOrText(api: DiscordApi, channelId: string, card: Card, key: string): Promise<APIMessage> {
  const create: Send = (content) => api.create(channelId, content, nonceOf(key));
  const message = await create(renderEmbedMessage(card, footerMarkOf(key))).catch((error: unknown) => {
    if (!isEmbedRefused(error)) throw error;
    return create(renderTextMessage(card, footerMarkOf(key)));
  });
  // If the message also has a text with mentions, Discord silently leaves the embed out instead of refusing it.
  const showsCard = message.embeds.length > 0 || message.content.includes(footerMarkOf(key));
  if (showsCard) return message;
  return await api.edit(channelId, message.id, renderTextMessage(card, footerMarkOf(key)));
}

/** Discord answers with these codes to an embed from a bot without Embed Links. The first has other causes too. */
const isEmbedRefused = (error: unknown): boolean =>
  [MISSING_PERMISSIONS, EMPTY_MESSAGE].some((code) => code === discordErrorCode(error));

/**
 * Edits with the rights of the bot. A thread that closed by itself is opened for it; one that a moderator locked stays
 * closed.
 */
export async function editAsBot(api: DiscordApi, message: PostedMessage, card: Card, mark?: string): Promise<void> {
  const channelId = discordChannelId(message);
  const edit = () => editCard((content) => api.edit(channelId, message.message, content), card, mark);
  try {
    await edit();
  } catch (error) {
    if (discordErrorCode(error) !== THREAD_ARCHIVED) throw error;
    await api.unarchiveThread(channelId).catch((unarchiveError: unknown) => {
      throw isTransient(unarchiveError) ? unarchiveError : error;
    });
    await edit();
  }
}
