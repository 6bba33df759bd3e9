import type { Card, CardName } from '../../../src/core/chat/card.ts';
import type { Chat, ChatPlace, PostedMessage } from '../../../src/core/chat/chat.ts';
import type { Claim } from '../../../src/core/chat/claims.ts';
import type { Store } from '../../../src/core/store/store.ts';
import { cardTextAsString, cardTextParts } from '../../../src/core/text/card-text.ts';

export const PLACE: ChatPlace = { platform: 'slack', channel: 'C000OPS' };

export interface Message {
  readonly key: string;
  /** When the message was posted, or the alert in whose thread it stands. */
  readonly topicSince: number;
  /** The card of an alert is kept up to date. Any other message speaks only of the moment at which it was written. */
  readonly isAlert: boolean;
  /** Only a post calls people, and an edit does not. */
  readonly hasMentioned?: boolean;
  card: Card;
  writtenAt: number;
}

/** A claim, and the time for which one message made it. */
export interface Statement<C extends Claim = Claim> {
  readonly claim: C;
  readonly says: string;
  readonly message: Message;
  readonly from: number;
  until?: number;
}

/** A chat that keeps cards as data, since no platform carries their claims. Times are epoch seconds. */
export class Channel implements Chat {
  readonly platform = 'slack';
  readonly messages: Message[] = [];
  readonly statements: Statement[] = [];
  readonly #now: () => number;
  readonly #tell: (line: string) => void;
  readonly #store: () => Store | undefined;

  constructor(now: () => number, tell: (line: string) => void, store: () => Store | undefined) {
    this.#store = store;
    this.#now = now;
    this.#tell = tell;
  }

  async post(place: ChatPlace, card: Card, key: string): Promise<PostedMessage> {
    let index = this.messages.findIndex((message) => message.key === key);
    if (index < 0) {
      const isAlert = /^incident\/[^/]+\/[^/]+$/.test(key);
      index =
        this.messages.push({
          key,
          topicSince: this.messages.find((one) => key.startsWith(`${one.key}/`))?.topicSince ?? this.#now(),
          writtenAt: this.#now(),
          isAlert,
          hasMentioned: (card.mentions ?? []).length > 0,
          card: { title: '', tone: 'plain' },
        }) - 1;
    }
    const posted = { ...place, message: String(index) };
    await this.update(posted, card);
    return posted;
  }

  async update(posted: PostedMessage, sent: Card): Promise<void> {
    const message = this.messages[Number(posted.message)]!;
    // A card loses its typed parts on the way from the outbox to a chat.
    const card = (await this.#store()?.message(message.key))?.card ?? sent;
    const claims = [...claimsOn(card), ...(await this.#claimsInTitle(message.key, card))];
    if (card.tone !== 'busy' && textOf(card) !== textOf(message.card))
      this.#tell(`${message.key}\n${textOf(card).replace(/^/gm, '    | ')}`);
    message.card = card;
    message.writtenAt = this.#now();
    const fresh = new Map(claims.map((made) => [JSON.stringify(made.claim), made]));
    for (const statement of this.statements) {
      if (statement.message !== message || statement.until !== undefined) continue;
      if (!fresh.delete(JSON.stringify(statement.claim))) statement.until = this.#now();
    }
    for (const made of fresh.values()) this.statements.push({ ...made, message, from: this.#now() });
  }

  /** A title is plain text, so its claims are looked up in the news that it was made from. */
  async #claimsInTitle(key: string, { title, tone }: Card) {
    const id = /^incident\/([^/]+)/.exec(key)?.[1];
    const incident = id === undefined ? undefined : await this.#store()?.incident(id);
    const lines = incident?.news.map((news) => news.title);
    return claimsOn({ title, tone, lines }).filter(({ says }) => title.includes(says));
  }

  start = async () => {};
  stop = async () => {};
  groupsOf = async () => [];
  lastKnownGroupsOf = () => [];
}

const textsOn = ({ lines = [], facts = [], details = [] }: Card) => [
  ...lines,
  ...facts.map(({ value }) => value),
  ...details,
];

export const partsOn = (card: Card): CardName[] =>
  textsOn(card)
    .flatMap(cardTextParts)
    .filter((part): part is CardName => typeof part !== 'string' && 'says' in part && !('to' in part));

export function claimsOn(card: Card): Pick<Statement, 'claim' | 'says'>[] {
  const facts = (card.facts ?? []).map((fact) => ({ ...fact, says: fact.label }));
  const parts = [
    { ...card.picture, says: 'the picture' },
    { ...card.table, says: 'the table' },
    ...facts,
    ...partsOn(card),
  ];
  return parts.flatMap((part) =>
    ('claims' in part ? (part.claims ?? []) : []).map((claim) => ({ claim, says: part.says })),
  );
}

export function textOf(card: Card): string {
  const rows = (card.table?.rows ?? []).map((row) => row.join(' · '));
  const buttons = (card.actions ?? []).map(({ label }) => `[${label}]`).join(' ');
  return [`${card.title} (${card.tone})`, ...textsOn(card).map(cardTextAsString), ...rows, buttons].join('\n').trim();
}
