import type { Card } from '../../../src/core/chat/card.ts';
import type { Chat, ChatPlace, PostedMessage } from '../../../src/core/chat/chat.ts';

/** What people see: one message of a channel, with every state it was ever in. */
export interface Message {
  readonly channel: string;
  /** In the thread of that message. */
  readonly thread?: string;
  /** Epoch milliseconds. */
  readonly at: number;
  readonly states: { readonly at: number; readonly card: Card }[];
}

/** A chat platform that keeps everything it was ever told. */
export class Channels implements Chat {
  readonly platform = 'slack';
  readonly messages: Message[] = [];
  readonly #now: () => number;
  /** While true nothing arrives. */
  down = false;

  constructor(now: () => number) {
    this.#now = now;
  }

  async start(): Promise<void> {}
  async stop(): Promise<void> {}
  async groupsOf(): Promise<readonly string[]> {
    return [];
  }
  lastKnownGroupsOf(): readonly string[] {
    return [];
  }

  async post({ channel, thread }: ChatPlace, card: Card): Promise<PostedMessage> {
    const at = this.#now();
    this.messages.push({ channel, at, states: [{ at, card }], ...(thread === undefined ? {} : { thread }) });
    const message = String(this.messages.length - 1);
    return { platform: 'slack', channel, message, ...(thread === undefined ? {} : { thread }) };
  }

  async update({ message }: PostedMessage, card: Card): Promise<void> {
    this.messages[Number(message)]!.states.push({ at: this.#now(), card });
  }
}

/** As it was first, or as it stands now; without how long it had lasted. */
export const titleOf = ({ states }: Message, state = -1): string =>
  states.at(state)!.card.title.replace(/,? for \d+ (d|h|min|s)\b( \d+ (h|min|s)\b)?|, since \w+ [\d:]+/, '');

/** Its first post called somebody; an edit calls nobody. */
export const woke = ({ states }: Message): boolean => (states[0]!.card.mentions ?? []).length > 0;
