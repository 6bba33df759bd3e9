import { createHash } from 'node:crypto';
import { CLUSTER_OPTION } from '../commands/registry.ts';
import type { Config } from '../config/schema.ts';
import { applyOrdersToCard, type NodeOrders } from '../core/alerts/keep-off.ts';
import { HOUR, toMs } from '../core/basics/time-units.ts';
import type { Card, CardButton, CommandOffer } from '../core/chat/card.ts';
import type { Clock } from '../core/clock.ts';
import { ALL_CLUSTERS } from '../core/commands/command.ts';
import type { Notice } from '../core/commands/schedule.ts';
import { redactHiddenGuestsInJson } from '../core/people/guest-visibility.ts';
import { canonicalJson } from '../core/plans/plan.ts';
import type { Store, StoredOffer } from '../core/store/store.ts';
import type { ClusterSetups } from './cluster-setups.ts';
import { noticeMessageKey } from './keys.ts';
import type { Outbox } from './outbox.ts';
import { coversAllGuests, noticePlaces, type SightParts, sightAt } from './places.ts';

export interface NoticeParts extends SightParts {
  readonly config: Config;
  readonly store: Store;
  readonly outbox: Outbox;
  /** Which nodes must stay off. */
  readonly orders: (cluster: string) => Promise<NodeOrders>;
  readonly setups: Pick<ClusterSetups, 'fit'>;
  readonly clock: Clock;
}

/** It takes a notice's messages in place of the outbox. */
type MessageSink = Pick<Outbox, 'show'>;

/** Posts what the bot reports by itself, in every channel where the alerts of a cluster go. */
export class Notices {
  readonly #parts: NoticeParts;

  constructor(parts: NoticeParts) {
    this.#parts = parts;
  }

  /** Posts the notice, or edits it where it was posted under its key; the same one again changes nothing. */
  async post(
    cluster: string,
    { key, whole, ...notice }: Notice,
    outbox: MessageSink = this.#parts.outbox,
  ): Promise<void> {
    const { clock, config, setups, store } = this.#parts;
    const { offers = [], ...card } = await setups.fit(cluster, { ...notice.card, offers: notice.offers });
    const at = clock.now();
    const stored = offers.map((offer) => ({ ...storedOffer(cluster, key, offer), at }));
    await store.saveOffers(stored);
    // A notice has no asker, so it cannot be private.
    const { private: _, ...publicCard } = applyOrdersToCard(card, await this.#parts.orders(cluster));
    const shown = withButtons(publicCard, stored, offers);
    for (const [index, place] of noticePlaces(config, cluster, whole && coversAllGuests).entries()) {
      const visible = redactHiddenGuestsInJson(shown, sightAt(this.#parts, cluster, place));
      await outbox.show(noticeMessageKey(cluster, key, index), place, visible);
    }
  }

  /** Whether one of its channels has the notice. A message that was given up has no id. */
  async isPosted(cluster: string, key: string): Promise<boolean> {
    for (const index of noticePlaces(this.#parts.config, cluster).keys())
      if ((await this.#parts.store.message(noticeMessageKey(cluster, key, index)))?.posted?.message) return true;
    return false;
  }

  /** Whether the notice still shows this button. One from an older state of the notice may no longer make sense. */
  async stillShows({ cluster, notice, ref }: StoredOffer): Promise<boolean> {
    for (const index of noticePlaces(this.#parts.config, cluster).keys()) {
      const message = await this.#parts.store.message(noticeMessageKey(cluster, notice, index));
      if (message?.card.actions?.some((action) => action.ref === ref)) return true;
    }
    return false;
  }
}

function buttonFor({ isInDetails, label, style }: CommandOffer, { ref }: StoredOffer): CardButton {
  return { ref, label, ...(style && { style }), ...(isInDetails && { isInDetails }) };
}

/** `labels` has the label of each stored offer, in the same order. */
export function buttonsOfOffers(offers: readonly StoredOffer[], labels: readonly CommandOffer[]): CardButton[] {
  return labels.map((offer, index) => {
    const stored = offers[index];
    if (!stored) throw new Error(`the button ${offer.label} has no stored offer`);
    return buttonFor(offer, stored);
  });
}

/** Adds buttons to the answer to a command. */
export function withButtons(card: Card, offers: readonly StoredOffer[], labels: readonly CommandOffer[]): Card {
  if (offers.length === 0) return card;
  return { ...card, actions: [...(card.actions ?? []), ...buttonsOfOffers(offers, labels)] };
}

/** The stored offers of an answer have a `notice` that begins with this. */
export const ANSWER_NOTICE_PREFIX = 'answer/';
/** An answer is never edited, so its buttons expire instead. */
const ANSWER_BUTTONS_LIFE_MS = toMs(HOUR);

export const isFreshAnswer = ({ at, notice }: StoredOffer, now: number): boolean =>
  notice.startsWith(ANSWER_NOTICE_PREFIX) && now - at < ANSWER_BUTTONS_LIFE_MS;

/**
 * The same button of the same notice always gets the same reference, so that a restart stores no second one. It acts in
 * the cluster of its card, unless it names another.
 */
export function storedOffer(
  cluster: string,
  notice: string,
  { command, options }: CommandOffer,
): Omit<StoredOffer, 'at'> {
  const hash = createHash('sha256')
    .update(canonicalJson([cluster, notice, command, options]))
    .digest('hex');
  const named = options[CLUSTER_OPTION] === ALL_CLUSTERS ? undefined : options[CLUSTER_OPTION];
  return { ref: `offer.${hash.slice(0, 20)}`, notice, cluster: named ?? cluster, command, options };
}
