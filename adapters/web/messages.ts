import { randomBytes } from 'node:crypto';
import { forgetOldest } from '../../src/core/basics/forget-oldest.ts';
import type { WebCardView } from './render.ts';

/** One entry of the stream, as it is kept and as the page gets it. */
export interface PageMessage {
  /** The id is unique across restarts, so that an edit meant for a message of an earlier start finds nothing. */
  readonly id: string;
  /** This counts creations, and gives the message its position in the stream. */
  readonly order: number;
  /** This counts changes, and tells what a page that reconnects has not seen yet. */
  readonly version: number;
  readonly channel: string;
  /** The id of the message in whose thread it stands. */
  readonly thread?: string;
  /** Epoch milliseconds. */
  readonly at: number;
  /** The id of the person who wrote it, or undefined for the bot. */
  readonly from?: string;
  /** Only this person may see it. */
  readonly only?: string;
  readonly text?: string;
  readonly card?: WebCardView;
  /** True while a command has no answer yet. */
  readonly pending?: boolean;
  readonly edited?: boolean;
  /** The page no longer shows it. */
  readonly isRemoved?: true;
}

export type NewPageMessage = Omit<PageMessage, 'id' | 'order' | 'version' | 'at' | 'edited'>;

/** The newest messages are kept in memory, and end with the process. */
export interface PageMessages {
  /** New at each start. Versions from another epoch mean nothing here. */
  readonly epoch: string;
  /** Adds once per key; under a key that is known, answers what was added first, even when it has been dropped since. */
  add(message: NewPageMessage, key?: string): Pick<PageMessage, 'id' | 'channel' | 'thread'>;
  find(id: string): PageMessage | undefined;
  /** Returns false when there is no such message (any more). */
  edit(id: string, change: Partial<Pick<PageMessage, 'card' | 'pending' | 'isRemoved'>>): boolean;
  /** Returns the messages that this person may see and that changed after `version`, oldest change first. */
  since(person: string, version: number): readonly PageMessage[];
  /** Calls the listener with every new or changed message. Returns a function that unsubscribes it. */
  subscribe(listener: (message: PageMessage) => void): () => void;
}

const MAX_KEYS = 20_000;

export function createPageMessages(limit = 1_000, now: () => number = Date.now): PageMessages {
  const epoch = [...randomBytes(12)].map((byte) => String.fromCharCode(97 + (byte % 26))).join('');
  const messages = new Map<string, PageMessage>();
  const keys = new Map<string, Pick<PageMessage, 'id' | 'channel' | 'thread'>>();
  const listeners = new Set<(message: PageMessage) => void>();
  let version = 0;
  let order = 0;

  const put = (message: PageMessage) => {
    messages.set(message.id, message);
    forgetOldest(messages, limit);
    for (const listener of listeners) listener(message);
  };

  return {
    epoch,
    add(newMessage, key) {
      const earlier = key === undefined ? undefined : keys.get(key);
      if (earlier) return earlier;
      order += 1;
      version += 1;
      const message = { ...newMessage, id: `${epoch}-${order}`, order, version, at: now() };
      const { id, channel, thread } = message;
      const posted = { id, channel, thread };
      if (key !== undefined) keys.set(key, posted);
      forgetOldest(keys, MAX_KEYS);
      put(message);
      return posted;
    },
    find: (id) => messages.get(id),
    edit(id, change) {
      const old = messages.get(id);
      if (!old) return false;
      version += 1;
      const changed = { ...old, ...change, version };
      if (change.card) changed.edited = true;
      put(changed);
      return true;
    },
    since: (person, after) =>
      [...messages.values()]
        .filter((message) => message.version > after && maySee(person, message))
        .sort((a, b) => a.version - b.version),
    subscribe(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}

export function maySee(person: string, message: Pick<PageMessage, 'only'>): boolean {
  return message.only === undefined || message.only === person;
}
