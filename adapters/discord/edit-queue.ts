import type { Card } from '../../src/core/chat/card.ts';
import type { PostedMessage } from '../../src/core/chat/chat.ts';
import type { Clock } from '../../src/core/clock.ts';
import { isTransient } from './errors.ts';

/** A message is edited at most once in this time; more edits run into the rate limit of its channel. */
export const EDIT_EVERY_MS = 2000;
/** The pauses before a failed edit is tried again; discord.js has by then tried four times itself. */
const RETRY_PAUSES_MS = [2000, 4000, 8000, 16_000];

interface Slot {
  readonly posted: PostedMessage;
  next?: Card;
  waiting: Waiter[];
}

interface Waiter {
  resolve(): void;
  reject(error: unknown): void;
}

export interface EditQueue {
  /** Resolves once this content or later content stands in the message. */
  update(posted: PostedMessage, card: Card): Promise<void>;
  /** Sends what is waiting without further delay, and resolves when it is out. */
  flush(): Promise<void>;
}

/**
 * Edits messages: content that comes while an edit is under way replaces what was waiting, and the last content
 * always goes out. `send` may reject with what discord.js throws; a broken connection is tried again.
 */
export function createEditQueue(send: (posted: PostedMessage, card: Card) => Promise<void>, clock: Clock): EditQueue {
  const slots = new Map<string, Slot>();
  const running = new Set<Promise<void>>();
  const flushing = new AbortController();

  async function deliver(slot: Slot): Promise<void> {
    for (let tries = 0; slot.next; tries++) {
      const card = slot.next;
      const waiting = slot.waiting;
      slot.next = undefined;
      slot.waiting = [];
      try {
        await send(slot.posted, card);
        for (const waiter of waiting) waiter.resolve();
        return;
      } catch (error) {
        const pauseMs = RETRY_PAUSES_MS[tries];
        if (pauseMs === undefined || !isTransient(error) || flushing.signal.aborted) {
          for (const waiter of waiting) waiter.reject(error);
          return;
        }
        await clock.wait(pauseMs, flushing.signal);
        slot.next ??= card;
        slot.waiting = [...waiting, ...slot.waiting];
      }
    }
  }

  async function drain(key: string, slot: Slot): Promise<void> {
    while (slot.next) {
      await deliver(slot);
      await clock.wait(EDIT_EVERY_MS, flushing.signal);
    }
    slots.delete(key);
  }

  function start(key: string, slot: Slot): void {
    slots.set(key, slot);
    const work = drain(key, slot).finally(() => running.delete(work));
    running.add(work);
  }

  return {
    update(posted, card) {
      const key = `${posted.thread ?? posted.channel}/${posted.message}`;
      const slot = slots.get(key) ?? { posted, waiting: [] };
      slot.next = card;
      const done = new Promise<void>((resolve, reject) => slot.waiting.push({ resolve, reject }));
      if (!slots.has(key)) start(key, slot);
      return done;
    },
    async flush() {
      flushing.abort();
      await Promise.all(running);
    },
  };
}
