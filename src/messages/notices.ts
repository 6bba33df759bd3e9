import { createHash } from 'node:crypto';
import type { Config } from '../config/schema.ts';
import type { Card, Offer } from '../core/card.ts';
import type { Clock } from '../core/clock.ts';
import { heededCard, type NodeOrders } from '../core/keep-off.ts';
import { canonical } from '../core/plan.ts';
import type { Notice } from '../core/schedule.ts';
import type { Store, StoredOffer } from '../core/store.ts';
import type { Outbox } from './outbox.ts';
import { places, tellsOfAll } from './places.ts';

export interface NoticeParts {
  readonly config: Config;
  readonly store: Store;
  readonly outbox: Outbox;
  /** Which nodes must stay off. */
  readonly orders: (cluster: string) => Promise<NodeOrders>;
  readonly clock: Clock;
}

/** Messages of the bot's own accord, at every place where a cluster's alerts go. */
export class Notices {
  readonly #parts: NoticeParts;

  constructor(parts: NoticeParts) {
    this.#parts = parts;
  }

  /** Posts the notice, or edits it where it was posted under its key; the same one again changes nothing. */
  async post(cluster: string, { key, card, offers = [], whole }: Notice): Promise<void> {
    const { clock, config, outbox, store } = this.#parts;
    const at = clock.now();
    const stored = offers.map((offer) => ({ ...storedOffer(cluster, key, offer), at }));
    await store.saveOffers(stored);
    const actions = offers.map(({ label, style }, n) => ({
      ref: stored[n]!.ref,
      label,
      ...(style ? { style } : {}),
    }));
    // A message of a channel has no asker who alone could see it.
    const { private: _, ...open } = heededCard(card, await this.#parts.orders(cluster));
    const shown: Card = { ...open, ...(actions.length > 0 ? { actions } : {}) };
    for (const [n, place] of places(config, cluster, whole && tellsOfAll).entries())
      await outbox.show(noticeKey(cluster, key, n), place, shown);
  }

  /** Whether the notice still shows this button: an older state of it offered what nobody would offer now. */
  async stands({ cluster, notice, ref }: StoredOffer): Promise<boolean> {
    for (const n of places(this.#parts.config, cluster).keys()) {
      const message = await this.#parts.store.message(noticeKey(cluster, notice, n));
      if (message?.card.actions?.some((action) => action.ref === ref)) return true;
    }
    return false;
  }
}

/** The buttons of an answer, which nobody edits: they hold as long as it is fresh. */
export function withButtons(card: Card, offers: readonly StoredOffer[], labels: readonly Offer[]): Card {
  if (offers.length === 0) return card;
  const actions = labels.map(({ label, style }, n) => ({ ref: offers[n]!.ref, label, ...(style ? { style } : {}) }));
  return { ...card, actions: [...(card.actions ?? []), ...actions] };
}

export const ANSWER = 'answer/';
const FRESH = 3_600_000;

export const isFreshAnswer = ({ at, notice }: StoredOffer, now: number): boolean =>
  notice.startsWith(ANSWER) && now - at < FRESH;

const noticeKey = (cluster: string, key: string, n: number): string => `notice/${cluster}/${key}/${n}`;

/** The same for the same button of the same notice, so that a restart makes no second one. */
export function storedOffer(cluster: string, notice: string, { command, options }: Offer): Omit<StoredOffer, 'at'> {
  const print = createHash('sha256')
    .update(canonical([cluster, notice, command, options]))
    .digest('hex');
  return { ref: `offer.${print.slice(0, 20)}`, notice, cluster, command, options };
}
