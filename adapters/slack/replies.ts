import { webApi } from '@slack/bolt';
import { z } from 'zod';
import type { Card } from '../../src/core/card.ts';
import type { Place, Posted, Reply } from '../../src/core/chat.ts';
import { Failed, fail } from '../../src/core/failure.ts';
import { refusalOf, type SlackApi } from './api.ts';
import { httpPost } from './http-post.ts';
import { type Log, reasonOf } from './log.ts';
import type { SlackPictures } from './pictures.ts';
import { NO_MARKUP } from './posting.ts';
import { refusal } from './refusals.ts';
import type { Rendered } from './render.ts';
import { sendCard } from './sending.ts';

/** Where an answer can go. `responseUrl` works for half an hour and five answers, also where the app is no member. */
export interface Origin {
  readonly delivery: string;
  readonly user: string;
  readonly place: Place;
  readonly responseUrl?: string;
}

interface Tools {
  readonly api: SlackApi;
  readonly post: (place: Place, card: Card, key: string, perhaps: boolean) => Promise<Posted>;
  readonly log: Log;
  readonly pictures: SlackPictures;
  /** The app's name, for `/invite @name`. */
  readonly name: () => string;
}

/** Where an invitation helps. */
const UNINVITED = new Set(['not_in_channel', 'channel_not_found']);
const TIMEOUT_MS = 10_000;

export function replies({ api, post, log, name, pictures }: Tools) {
  /** Only the person sees it. */
  const privately = async (origin: Origin, card: Card): Promise<void> => {
    const { place, user } = origin;
    // In a conversation with the app itself there is nobody else to hide from.
    const alone = place.channel === user || place.channel.startsWith('D');
    const send = (message: Rendered) =>
      api.patient(alone ? 'chat.postMessage' : 'chat.postEphemeral', {
        channel: place.channel,
        ...(!alone && { user }),
        ...(place.thread && { thread_ts: place.thread }),
        ...message,
        ...NO_MARKUP,
      });
    // Only the app's own token may show a file that it has shared with nobody.
    if (await pictures.sendWithPicture(card, send)) return;
    if (origin.responseUrl && (await respond(origin.responseUrl, card, 'ephemeral', log))) return;
    try {
      await sendCard(card, send, log);
    } catch (error) {
      if (alone || !refusal(refusalOf(error))?.closed) throw error;
      await privately(direct(origin), card);
    }
  };

  const direct = (origin: Origin): Origin => ({
    ...origin,
    responseUrl: undefined,
    place: { platform: 'slack', channel: origin.user },
  });

  /** In the direct messages of whoever asked, where it can be edited; undefined where they are switched off. */
  const inDirectMessages = async (origin: Origin, card: Card, key: string): Promise<Posted | undefined> => {
    try {
      return await post(direct(origin).place, card, key, false);
    } catch (error) {
      // Whether it arrived is not known: a second copy would have the same buttons.
      if (!(error instanceof Failed) || error.failure.sent === 'unknown') throw error;
      log({ level: 'warn', says: 'an answer did not go into direct messages', reason: reasonOf(error) });
      return undefined;
    }
  };

  /**
   * The channel takes nothing from the app. Whoever asked still gets the answer, and learns why it is not there. Once the
   * app is invited, the card appears in the channel. Where it never can, what will change (buttons, progress) goes on in
   * their direct messages, since only a message can be edited.
   */
  const fromOutside = async (origin: Origin, card: Card, key: string, word: string): Promise<Posted | undefined> => {
    const uninvited = UNINVITED.has(word);
    const hint = uninvited
      ? `I am not in this channel: type /invite @${name()}`
      : `I cannot post here: ${refusal(word)?.why ?? word}`;
    const finished = !card.actions?.length && card.tone !== 'busy' && !card.progress;
    const going = finished || uninvited ? undefined : await inDirectMessages(origin, card, key);
    const { title, tone, footer } = card;
    const pointer: Card = { title, tone, lines: ['It goes on in your direct messages with me.'], footer: hint };
    const shown = going ? pointer : { ...card, footer: [footer, hint].filter(Boolean).join('. ') };
    const type = finished && uninvited ? 'in_channel' : 'ephemeral';
    if (origin.responseUrl && (await respond(origin.responseUrl, shown, type, log))) return going;
    if (!going) await privately(direct(origin), shown);
    return going;
  };

  return {
    privately,
    /** Answers a command: private cards for the person alone, all others as a message of the channel. */
    toAsk:
      (origin: Origin): Reply =>
      async (card, key = `reply-${origin.delivery}`) => {
        if (card.private) {
          await privately(origin, card);
          return undefined;
        }
        try {
          return await post(origin.place, card, key, false);
        } catch (error) {
          const word = refusalOf(error);
          if (word === undefined || !refusal(word)?.closed) throw error;
          return fromOutside(origin, card, key, word);
        }
      },
    /** Answers a click: only the person who clicked sees it. */
    toClick:
      (origin: Origin): Reply =>
      async (card) => {
        await privately(origin, card);
        return undefined;
      },
  };
}

/**
 * Uses up one answer of a response_url, or more where Slack refuses the form of the card. False when it is certain that
 * nothing appeared (expired, used up, never reached); a lost answer throws, since a second try might show the card twice.
 */
async function respond(url: string, card: Card, type: 'ephemeral' | 'in_channel', log: Log): Promise<boolean> {
  try {
    await sendCard(card, (message) => answerAt(url, message, type), log);
    return true;
  } catch (error) {
    const reason = refusalOf(error);
    if (reason === undefined) throw error;
    log({ level: 'warn', says: 'a response_url took no answer', reason });
    return false;
  }
}

/** Throws what the Web API throws where Slack refuses the message. */
async function answerAt(url: string, { text, blocks }: Rendered, type: 'ephemeral' | 'in_channel'): Promise<void> {
  const body = JSON.stringify({ response_type: type, replace_original: false, text, blocks });
  let status: number;
  let said: string;
  try {
    const response = await httpPost(url, {
      headers: { 'content-type': 'application/json' },
      body,
      signal: AbortSignal.timeout(TIMEOUT_MS),
    });
    status = response.status;
    said = await response.text();
  } catch (error) {
    return fail(
      'unavailable',
      { what: 'An answer may not have arrived', why: reasonOf(error), next: 'ask again', sent: 'unknown' },
      error,
    );
  }
  const word = refusedWith(status, said);
  if (status >= 500 || refusal(word)?.unsure)
    return fail('unavailable', {
      what: 'An answer may not have arrived',
      why: `Slack answered ${word ?? status}`,
      next: 'ask again',
      sent: 'unknown',
      status,
    });
  if (word !== undefined) throw new webApi.WebAPIPlatformError({ ok: false, error: word });
}

const refused = z.object({ ok: z.literal(false), error: z.string().default('no reason') });

/** Slack's word for a refusal: in an answer 200 as of the Web API, else as the whole text. Undefined: it took the message. */
function refusedWith(status: number, said: string): string | undefined {
  const word = refused.safeParse(parsed(said)).data?.error;
  if (word !== undefined || status < 300) return word;
  return /^[a-z_]{3,60}$/.test(said) ? said : `HTTP ${status}`;
}

/** It answers `ok` as plain text, too. */
function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
