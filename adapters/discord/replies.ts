import type { Card } from '../../src/core/card.ts';
import type { Place, Posted, Reply } from '../../src/core/chat.ts';
import { Failed } from '../../src/core/failure.ts';
import { type Answers, soonStill } from './answers.ts';
import type { Calls, Handle } from './api.ts';
import { codeOf, explained, interactionIsOver } from './errors.ts';
import { markOf } from './message-ids.ts';
import { editAsBot, posted, roomOf } from './posted.ts';
import type { Poster } from './posts.ts';
import { UNKNOWN_MESSAGE } from './refusals.ts';
import { body } from './render.ts';
import { findThinking } from './thinking.ts';

const WHAT = 'The answer was not shown';

const ANSWERED_PRIVATELY: Card = { title: 'Answered privately', tone: 'plain' };
const ANSWERED_OPENLY: Card = { title: 'Answered in the channel', tone: 'plain' };

/** How a command was acknowledged; Discord cannot change afterwards who sees that first message. */
export interface Deferral {
  readonly private: boolean;
  /** The message that says "thinking…", when Discord told us its id. */
  readonly message?: string;
}

interface Conversation {
  readonly to: Handle;
  readonly place: Place;
  readonly deferral: Deferral;
  readonly calls: Calls;
  readonly post: Poster;
  readonly answers: Answers;
  /** The bot cannot view the channel. */
  readonly isBlind: boolean;
  readonly warn: (what: string, error: unknown) => void;
}

/**
 * Answers to a command. The first answer takes the place of "thinking…" when both are public or both private;
 * otherwise that message is removed, since it cannot change sides. Later public answers are messages of their own.
 */
export function repliesTo(talk: Conversation): Reply {
  const { answers, to, calls, deferral, isBlind, place } = talk;
  let thinking = true;
  let count = 0;
  let turn: Promise<unknown> = Promise.resolve();

  async function removeFirst(): Promise<void> {
    try {
      await calls.deleteOriginal(to);
    } catch (error) {
      if (codeOf(error) !== UNKNOWN_MESSAGE) talk.warn('the first message of an answer was not removed', error);
    }
  }

  async function privately(card: Card): Promise<undefined> {
    if (!thinking) return await calls.followUp(to, body(card)).then(() => undefined);
    if (deferral.private) {
      await calls.editAnswer(to, '@original', body(card));
      thinking = false;
      return;
    }
    // The first follow-up would fill the public "thinking…" message, for all to read. So that is filled before, with
    // nothing, and even if it cannot be removed afterwards the answer has stayed private.
    await calls.editAnswer(to, '@original', body(ANSWERED_PRIVATELY));
    thinking = false;
    await calls.followUp(to, body(card));
    await removeFirst();
  }

  async function publicly(card: Card, key: string, changes: boolean): Promise<Posted> {
    const shown = isBlind && changes ? soonStill(card) : card;
    if (thinking && !deferral.private) return await fillThinking(shown, key);
    const made = isBlind
      ? await postByToken(shown, key)
      : await talk.post(place, card, key, false).catch((error: unknown) => {
          if (!isForbidden(error)) throw error;
          return postByToken(card, key);
        });
    if (thinking) await removeFirst();
    thinking = false;
    return made;
  }

  async function fillThinking(card: Card, key: string): Promise<Posted> {
    const message = await calls.editAnswer(to, '@original', body(card, markOf(key))).catch(async (error: unknown) => {
      if (!interactionIsOver(error)) throw error;
      const id = deferral.message ?? (await findThinking(calls, roomOf(place), to));
      if (id === undefined) throw error;
      await editAsBot(calls, posted(place, { id }), card, markOf(key));
      return { id };
    });
    thinking = false;
    answers.remember(message.id, { to, name: '@original', isBlind });
    return posted(place, message);
  }

  async function postByToken(card: Card, key: string): Promise<Posted> {
    // The first follow-up would fill the private "thinking…" message.
    if (thinking) await calls.editAnswer(to, '@original', body(ANSWERED_OPENLY));
    const message = await calls.followUp(to, body(card, markOf(key)), 'everyone');
    answers.remember(message.id, { to, name: message.id, isBlind });
    return posted(place, message);
  }

  return (card, key) => {
    count++;
    const name = key ?? `${to.id}-${count}`;
    const mine = turn.then(() => (card.private ? privately(card) : publicly(card, name, key !== undefined)));
    turn = mine.catch(() => {});
    return mine.catch((error: unknown) => {
      throw explained(error, WHAT);
    });
  };
}

/** The bot itself may not post there; the token of the command it answers may. */
const isForbidden = (error: unknown): boolean =>
  error instanceof Failed && error.failure.sent === 'refused' && error.failure.status === 403;

/** Answers to a click or a form: only the person who clicked sees them. */
export function asides(to: Handle, calls: Calls): Reply {
  return async (card) => {
    try {
      await calls.followUp(to, body(card));
    } catch (error) {
      throw explained(error, WHAT);
    }
    return undefined;
  };
}
