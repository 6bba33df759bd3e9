import { toMs } from '../../src/core/basics/time-units.ts';
import type { Card } from '../../src/core/chat/card.ts';
import type { PostedMessage } from '../../src/core/chat/chat.ts';
import { Failed } from '../../src/core/failure.ts';
import { within } from '../../src/core/waiting/within.ts';
import { retryAfterMs, type SlackApi, slackErrorCode } from './api.ts';
import type { SlackLog } from './log.ts';
import type { SlackPictures } from './pictures.ts';
import { metadataOf, NO_MARKUP } from './posting.ts';
import type { SlackMessageBody } from './render.ts';
import { sendCard } from './sending.ts';

/** An edit that got no answer is tried this often. */
const MAX_TRIES = 5;
const MAX_RATE_LIMITED_TRIES = 50;

interface MessageEdits {
  lastSentAt: number;
  /** Resolves when nothing is left to send; undefined while nothing is being sent. */
  sending?: Promise<void>;
  next?: PendingEdit;
}

interface PendingEdit {
  readonly card: Card;
  /** The callers who wait for this content, or for an older one that it replaced. */
  readonly waiters: PromiseWithResolvers<void>[];
}

/**
 * Edits messages, each at most once in `everyMs`. The latest content wins, and the final content always arrives. An edit
 * may be repeated after a lost answer, since it sets the whole content.
 */
export function createMessageEditor(
  api: SlackApi,
  now: () => number,
  everyMs: number,
  log: SlackLog,
  pictures?: SlackPictures,
) {
  const messages = new Map<string, MessageEdits>();

  /** Sends the newest content until there is none. Only one of these runs for a message. */
  async function sendAll(edits: MessageEdits, posted: PostedMessage): Promise<void> {
    try {
      while (edits.next) {
        const elapsedMs = now() - edits.lastSentAt;
        if (elapsedMs < everyMs && elapsedMs >= 0) await api.wait(everyMs - elapsedMs);
        const edit = edits.next;
        edits.next = undefined;
        edits.lastSentAt = now();
        await send(edit, edits, posted);
      }
    } catch (error) {
      for (const waiter of edits.next?.waiters ?? []) waiter.reject(error);
      edits.next = undefined;
    } finally {
      edits.sending = undefined;
    }
  }

  /** Sends one content until Slack has it, refuses it, or there is a newer one. */
  async function send({ card, waiters }: PendingEdit, edits: MessageEdits, posted: PostedMessage): Promise<void> {
    for (let tries = 1; ; tries++) {
      try {
        await sendCard(card, (message) => replaceMessage(api, posted, card, message), log, pictures);
        for (const waiter of waiters) waiter.resolve();
        return;
      } catch (error) {
        const pauseMs = pauseBeforeRetryMs(error, tries);
        if (pauseMs === undefined) {
          for (const waiter of waiters) waiter.reject(error);
          return;
        }
        try {
          await api.wait(pauseMs);
        } catch (stopped) {
          for (const waiter of waiters) waiter.reject(stopped);
          throw stopped;
        }
        // Something newer came meanwhile: that is sent instead, and settles these callers too.
        if (edits.next) {
          edits.next.waiters.push(...waiters);
          return;
        }
      }
    }
  }

  function forgetIdle(): void {
    for (const [key, { sending, lastSentAt }] of messages)
      if (!sending && now() - lastSentAt > everyMs) messages.delete(key);
  }

  return {
    /** Resolves once this content, or a later one, is what people see. */
    update(posted: PostedMessage, card: Card): Promise<void> {
      const key = `${posted.channel} ${posted.message}`;
      const edits = messages.get(key) ?? { lastSentAt: Number.NEGATIVE_INFINITY };
      messages.set(key, edits);
      const waiter = Promise.withResolvers<void>();
      edits.next = { card, waiters: [...(edits.next?.waiters ?? []), waiter] };
      edits.sending ??= sendAll(edits, posted);
      forgetIdle();
      return waiter.promise;
    },
    /** Resolves when no edit is under way, or after `withinMs`: a long 429 must not hold up a stop. */
    async idle(withinMs: number): Promise<void> {
      const underWay = [...messages.values()].flatMap(({ sending }) => sending ?? []);
      await within(withinMs, Promise.all(underWay));
    },
  };
}

/** Slack may refuse to replace rich text by blocks that have none. A blank line of it satisfies that rule. */
function replaceMessage(api: SlackApi, { channel, message, key }: PostedMessage, card: Card, body: SlackMessageBody) {
  const args = { channel, ts: message, ...body, metadata: card.decision && metadataOf(key, card), ...NO_MARKUP };
  return api.call('chat.update', args).catch((error: unknown) => {
    if (slackErrorCode(error) !== 'block_mismatch') throw error;
    const blank = { type: 'rich_text_section', elements: [{ type: 'text', text: '\u00a0' }] };
    return api.call('chat.update', { ...args, blocks: [...body.blocks, { type: 'rich_text', elements: [blank] }] });
  });
}

/** Undefined means that the edit is not tried again. */
function pauseBeforeRetryMs(error: unknown, tries: number): number | undefined {
  if (tries > MAX_RATE_LIMITED_TRIES) return undefined;
  const rateLimitMs = retryAfterMs(error);
  if (rateLimitMs !== undefined) return rateLimitMs;
  const wasNotRefused = error instanceof Failed && error.failure.sent !== 'refused';
  if (wasNotRefused && tries < MAX_TRIES) return toMs(2 ** (tries - 1));
  return undefined;
}
