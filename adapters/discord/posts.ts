import type { Card } from '../../src/core/card.ts';
import type { Place, Posted } from '../../src/core/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { cut, visible } from '../../src/core/text/untrusted.ts';
import type { Calls } from './api.ts';
import { takesNoMessages } from './channels.ts';
import { codeOf, explained, isBarred } from './errors.ts';
import { THREAD_NAME_MAX } from './limits.ts';
import { markOf } from './message-ids.ts';
import { createCard, editAsBot, posted, roomOf } from './posted.ts';
import {
  isWithoutText,
  refusal,
  THREAD_ARCHIVED,
  THREAD_EXISTS,
  THREAD_LOCKED,
  UNKNOWN_CHANNEL,
  UNKNOWN_MESSAGE,
} from './refusals.ts';
import { carriesMark } from './render.ts';

const PAGE = 100;
const NOT_POSTED = 'The message was not posted';

const shownToAll = {
  what: NOT_POSTED,
  why: 'it is for one person only, and a channel has several',
  next: 'report this with the log',
  sent: 'no',
} as const;

/** How far back an earlier try is looked for: 500 messages. */
const PAGES = 5;

/** Discord compares nonces for "a few minutes"; for this long it is sure to know one. */
const NONCE_MS = 120_000;
/** Keys of which it is remembered how their tries ended. */
const REMEMBERED = 1000;

export type Poster = (place: Place, card: Card, key: string, perhaps: boolean) => Promise<Posted>;

/** Posts once per key: by nonce for the next few minutes, by the mark in the footer after that. */
export function poster(calls: Calls, clock: Pick<Clock, 'now'>): Poster {
  let self: string | undefined;
  /** By key: when this process tried first, and whether a try may have arrived. */
  const tries = new Map<string, { readonly at: number; readonly unsure: boolean }>();
  /** By thread that takes nothing any more: the message of ours whose thread goes on with it. */
  const moved = new Map<string, string>();

  async function send(place: Place, card: Card, key: string): Promise<Posted> {
    const first = tries.get(key) ?? { at: clock.now(), unsure: false };
    try {
      const made = await createCard(calls, roomOf(place), card, key);
      tries.delete(key);
      return posted(place, made);
    } catch (error) {
      const unsure = first.unsure || explained(error, NOT_POSTED).failure.sent === 'unknown';
      tries.set(key, { ...first, unsure });
      if (tries.size > REMEMBERED) tries.delete(tries.keys().next().value!);
      throw error;
    }
  }

  async function earlier(place: Place, card: Card, key: string): Promise<Posted | undefined> {
    self ??= (await calls.botUser()).id;
    let before: string | undefined;
    for (let page = 0; page < PAGES; page++) {
      const messages = await calls.recentMessages(roomOf(place), PAGE, before);
      const found = messages.find((message) => message.author.id === self && carriesMark(message, markOf(key)));
      if (found) return posted(place, found);
      if (page === 0 && messages.length === 0 && (await isHidden(calls, roomOf(place))))
        return await unseen(place, card, key);
      if (messages.length < PAGE) return undefined;
      before = messages.at(-1)!.id;
    }
    return undefined;
  }

  /** Where nothing can be looked up, only what this process knows of its own tries, or Discord of the nonce, keeps a message single. */
  async function unseen(place: Place, card: Card, key: string): Promise<Posted> {
    const known = tries.get(key);
    if (known && (!known.unsure || clock.now() - known.at < NONCE_MS)) return await send(place, card, key);
    return fail('refused', {
      what: NOT_POSTED,
      why: 'an earlier try may have posted it, and the bot may not read the messages there',
      next: 'give the bot Read Message History there',
      sent: 'unknown',
    });
  }

  /** An earlier try may have shown what has changed since: what was found is made to show this card. */
  async function found(place: Place, card: Card, key: string): Promise<Posted | undefined> {
    const before = await earlier(place, card, key);
    if (before) await editAsBot(calls, before, card, markOf(key));
    return before;
  }

  async function inPlace(place: Place, card: Card, key: string, perhaps: boolean): Promise<Posted> {
    const before = perhaps ? await lookedUp(() => found(place, card, key), place) : undefined;
    if (before) return before;
    try {
      return await send(place, card, key);
    } catch (error) {
      if (!needsThread(error, place)) throw error;
      await startThread(calls, place, card);
      return await send(place, card, key);
    }
  }

  return async (place, card, key, perhaps) => {
    if (card.private) return fail('internal', shownToAll);
    const { thread, ...channel } = place;
    const goesOn = thread === undefined ? undefined : moved.get(thread);
    try {
      return await inPlace(goesOn ? { ...place, thread: goesOn } : place, card, key, perhaps);
    } catch (error) {
      if (thread === undefined || !isClosed(error)) throw await refusedBy(calls, place, error);
    }
    try {
      const head = await inPlace(channel, card, key, perhaps);
      moved.set(thread, head.message);
      return head;
    } catch (error) {
      throw await refusedBy(calls, channel, error);
    }
  };
}

/** In words: a channel that takes no messages by its name, and a thread that the bot may not write in as one to give up. */
async function refusedBy(calls: Calls, { channel, thread }: Place, error: unknown): Promise<Failed> {
  const { failure } = explained(error, NOT_POSTED);
  if (thread !== undefined) return new Failed(failure.status === 403 ? { ...failure, kind: 'not-found' } : failure);
  if (!isWithoutText(codeOf(error))) return new Failed(failure);
  const named = await calls.channel(channel).then(takesNoMessages, () => undefined);
  return new Failed(named ? { ...failure, why: named } : failure);
}

/** Without Read Message History Discord lists nothing, whatever there is. */
async function isHidden(calls: Calls, room: string): Promise<boolean> {
  const channel = await calls.channel(room);
  const last = 'last_message_id' in channel ? channel.last_message_id : undefined;
  if (!last) return false;
  try {
    await calls.message(room, last);
    return false;
  } catch (error) {
    if (codeOf(error) === UNKNOWN_MESSAGE) return false;
    if (isBarred(error)) return true;
    throw error;
  }
}

/** A thread that does not exist yet holds nothing; a lookup that fails otherwise leaves it open whether we posted. */
async function lookedUp(look: () => Promise<Posted | undefined>, place: Place): Promise<Posted | undefined> {
  try {
    return await look();
  } catch (error) {
    if (needsThread(error, place)) return undefined;
    if (isClosed(error)) throw error;
    const { failure } = explained(error, NOT_POSTED);
    throw new Failed({ ...failure, sent: 'unknown' });
  }
}

/** A thread that hangs on a message has that message's id, and exists only once somebody started it. */
function needsThread(error: unknown, place: Place): boolean {
  return codeOf(error) === UNKNOWN_CHANNEL && place.thread !== undefined && place.thread !== place.channel;
}

/** A moderator locked the thread, or the message that it hangs on was deleted. */
function isClosed(error: unknown): boolean {
  const code = codeOf(error);
  return code === THREAD_LOCKED || code === THREAD_ARCHIVED || code === UNKNOWN_MESSAGE;
}

/** Where threads cannot be, whoever waits to post in one may give up: the card above says the same in short. */
async function startThread(calls: Calls, place: Place, card: Card): Promise<void> {
  const name = cut(visible(card.title).trim(), THREAD_NAME_MAX) || 'Details';
  try {
    await calls.startThread(place.channel, place.thread!, name);
  } catch (error) {
    const code = codeOf(error);
    if (code === THREAD_EXISTS) return;
    if (refusal(code)?.kind !== 'refused') throw error;
    throw new Failed({ ...explained(error, 'The details were not posted').failure, kind: 'not-found' });
  }
}
