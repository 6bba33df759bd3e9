import type { APIMessage } from 'discord.js';
import { type Card, inWords } from '../../src/core/card.ts';
import type { Place, Posted } from '../../src/core/chat.ts';
import type { Calls } from './api.ts';
import { codeOf, isTransient } from './errors.ts';
import { markOf, nonceOf } from './message-ids.ts';
import { EMPTY_MESSAGE, MISSING_PERMISSIONS, THREAD_ARCHIVED } from './refusals.ts';
import { type Body, body, callsIn, textBody } from './render.ts';

/** Where a place's messages are: on Discord a thread is a channel of its own. */
export const roomOf = (place: Pick<Place, 'channel' | 'thread'>): string => place.thread ?? place.channel;

export function posted(place: Pick<Place, 'channel' | 'thread'>, message: Pick<APIMessage, 'id'>): Posted {
  return {
    platform: 'discord',
    channel: place.channel,
    message: message.id,
    ...(place.thread !== undefined && { thread: place.thread }),
  };
}

type Send = (content: Body) => Promise<APIMessage>;

/** Without Attach Files Discord refuses the whole message. The card then has the words of its picture. */
async function withOrWithoutFiles<T>(card: Card, show: (card: Card) => Promise<T>): Promise<T> {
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
  withOrWithoutFiles(card, (shown) => editOnce(edit, shown, mark));

async function editOnce(edit: Send, card: Card, mark?: string): Promise<APIMessage> {
  const wanted = body(card, mark);
  const made = await edit(wanted).catch((error: unknown) => {
    if (!takesNoEmbed(error)) throw error;
    return undefined;
  });
  if (!made?.embeds.length) return await edit(textBody(card, mark));
  // It was text before, and the bot may send embeds again.
  const calls = callsIn(made.content);
  return calls === made.content ? made : await edit({ ...wanted, content: calls });
}

/** Posts a card with the rights of the bot. */
export const createCard = (calls: Calls, room: string, card: Card, key: string): Promise<APIMessage> =>
  withOrWithoutFiles(card, (shown) => createOnce(calls, room, shown, key));

async function createOnce(calls: Calls, room: string, card: Card, key: string): Promise<APIMessage> {
  const create: Send = (content) => calls.create(room, content, nonceOf(key));
  const made = await create(body(card, markOf(key))).catch((error: unknown) => {
    if (!takesNoEmbed(error)) throw error;
    return create(textBody(card, markOf(key)));
  });
  // Beside a text that calls people Discord leaves the embed out without a word.
  return made.embeds.length > 0 || made.content.includes(markOf(key))
    ? made
    : await calls.edit(room, made.id, textBody(card, markOf(key)));
}

/** Discord's answers to an embed from a bot without Embed Links; the first one has other causes, too. */
const takesNoEmbed = (error: unknown): boolean =>
  [MISSING_PERMISSIONS, EMPTY_MESSAGE].some((code) => code === codeOf(error));

/** Edits with the rights of the bot. A thread that closed by itself is opened for it; one that a moderator locked stays closed. */
export async function editAsBot(calls: Calls, message: Posted, card: Card, mark?: string): Promise<void> {
  const room = roomOf(message);
  const edit = () => editCard((content) => calls.edit(room, message.message, content), card, mark);
  try {
    await edit();
  } catch (error) {
    if (codeOf(error) !== THREAD_ARCHIVED) throw error;
    await calls.unarchiveThread(room).catch((refused: unknown) => {
      throw isTransient(refused) ? refused : error;
    });
    await edit();
  }
}
