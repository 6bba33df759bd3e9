import type { APIMessage } from 'discord.js';
import { type Card, inWords } from '../../src/core/card.ts';
import type { Place, Posted } from '../../src/core/chat.ts';
import type { Calls } from './api.ts';
import { codeOf, isTransient } from './errors.ts';
import { markOf, nonceOf } from './message-ids.ts';
import { EMPTY_MESSAGE, MISSING_PERMISSIONS, THREAD_ARCHIVED } from './refusals.ts';
import { type Body, body, callsIn, textBody } from './render.ts';

/** Creates and edits the message of a card, with less on it where the bot lacks a permission. */

/** The id under which Discord keeps the messages of a place: to Discord, a thread is a channel of its own. */
export const roomOf = (place: Pick<Place, 'channel' | 'thread'>): string => place.thread ?? place.channel;

export function posted(place: Pick<Place, 'channel' | 'thread'>, message: Pick<APIMessage, 'id'>): Posted {
  const inChannel: Posted = { platform: 'discord', channel: place.channel, message: message.id };
  return place.thread === undefined ? inChannel : { ...inChannel, thread: place.thread };
}

type Send = (content: Body) => Promise<APIMessage>;

/** Without Attach Files Discord refuses the whole message. The card then shows the description of its picture. */
async function retryWithoutFiles<T>(card: Card, show: (card: Card) => Promise<T>): Promise<T> {
  try {
    return await show(card);
  } catch (error) {
    const { details = [], files = [], ...rest } = inWords(card);
    if ((!card.picture && files.length === 0) || codeOf(error) !== MISSING_PERMISSIONS) throw error;
    const missing = files.map(({ name }) => `${name} is missing: the bot lacks Attach Files in this channel.`);
    return await show({ ...rest, files: [], details: [...details, ...missing] });
  }
}

/** Shows a card in a message that exists: as an embed, or where the bot may not send any, as text. */
export const editCard = (edit: Send, card: Card, mark?: string): Promise<APIMessage> =>
  retryWithoutFiles(card, (shown) => editAsEmbedOrText(edit, shown, mark));

async function editAsEmbedOrText(edit: Send, card: Card, mark?: string): Promise<APIMessage> {
  const withEmbed = body(card, mark);
  const message = await edit(withEmbed).catch((error: unknown) => {
    if (!isEmbedRefused(error)) throw error;
    return undefined;
  });
  if (!message?.embeds.length) return await edit(textBody(card, mark));
  // Any text beside the mentions is the card as it was shown while the bot could send no embeds.
  const mentions = callsIn(message.content);
  if (mentions === message.content) return message;
  return await edit({ ...withEmbed, content: mentions });
}

/** Posts a card with the rights of the bot. */
export const createCard = (api: Calls, channelId: string, card: Card, key: string): Promise<APIMessage> =>
  retryWithoutFiles(card, (shown) => createAsEmbedOrText(api, channelId, shown, key));

async function createAsEmbedOrText(api: Calls, channelId: string, card: Card, key: string): Promise<APIMessage> {
  const create: Send = (content) => api.create(channelId, content, nonceOf(key));
  const message = await create(body(card, markOf(key))).catch((error: unknown) => {
    if (!isEmbedRefused(error)) throw error;
    return create(textBody(card, markOf(key)));
  });
  // If the message also has a text with mentions, Discord silently leaves the embed out instead of refusing it.
  const showsCard = message.embeds.length > 0 || message.content.includes(markOf(key));
  if (showsCard) return message;
  return await api.edit(channelId, message.id, textBody(card, markOf(key)));
}

/** Discord answers with these codes to an embed from a bot without Embed Links. The first has other causes too. */
const isEmbedRefused = (error: unknown): boolean =>
  [MISSING_PERMISSIONS, EMPTY_MESSAGE].some((code) => code === codeOf(error));

/**
 * Edits with the rights of the bot. A thread that closed by itself is opened for it; one that a moderator locked stays
 * closed.
 */
export async function editAsBot(api: Calls, message: Posted, card: Card, mark?: string): Promise<void> {
  const channelId = roomOf(message);
  const edit = () => editCard((content) => api.edit(channelId, message.message, content), card, mark);
  try {
    await edit();
  } catch (error) {
    if (codeOf(error) !== THREAD_ARCHIVED) throw error;
    await api.unarchiveThread(channelId).catch((unarchiveError: unknown) => {
      throw isTransient(unarchiveError) ? unarchiveError : error;
    });
    await edit();
  }
}
