import { CLUSTER_OPTION, commandNamed } from '../../commands/registry.ts';
import type { Card, CardButton, CommandOffer } from '../../core/chat/card.ts';
import type { ChatPlace } from '../../core/chat/chat.ts';
import { type CardWithOffers, takesSetTime } from '../../core/commands/command.ts';
import { Failed, type Failure } from '../../core/failure.ts';
import { quoteWord } from '../../core/text/quote-word.ts';
import { withOptionInCommands } from '../../messages/cluster-on-card.ts';
import { ANSWER_NOTICE_PREFIX, buttonsOfOffers, storedOffer } from '../../messages/notices.ts';
import { commandPrefixAt } from '../../requests/planning.ts';
import type { ButtonParts, ChatParts } from '../dependencies.ts';

/** A command or a click. */
type Asked = { readonly ask: { readonly delivery: string }; readonly cluster?: string | undefined };

/** Stores what an answer or a failure offers, and makes its buttons. If one offer is for no known cluster, there are none. */
export async function storeOfferButtons(
  offers: readonly CommandOffer[],
  { ask, cluster }: Asked,
  { clock, clusters, store }: ButtonParts,
): Promise<readonly CardButton[]> {
  const at = clock.now();
  const stored = offers.flatMap((offer) => {
    const offerCluster = offer.options[CLUSTER_OPTION] ?? cluster;
    if (offerCluster === undefined || !clusters.has(offerCluster)) return [];
    return [{ ...storedOffer(offerCluster, `${ANSWER_NOTICE_PREFIX}${ask.delivery}`, offer), at }];
  });
  if (stored.length === 0 || stored.length < offers.length) return [];
  await store.saveOffers(stored);
  return buttonsOfOffers(stored, offers);
}

/** A refusal offers only what the bot is set up to do at that cluster. */
export async function storeRefusalButtons(card: CardWithOffers, asked: Asked, parts: ButtonParts) {
  const { offers = [] } = asked.cluster === undefined ? card : await parts.setups.fit(asked.cluster, card);
  return storeOfferButtons(offers, asked, parts);
}

/** Somebody who asked for tonight must not get a change at once by following the advice of a refusal. */
export function keepingSetTime(
  card: CardWithOffers,
  typed: Readonly<Record<string, string>> | undefined,
  place: ChatPlace,
  { config, registry }: ChatParts,
): CardWithOffers {
  const at = typed?.['at'];
  if (at === undefined) return card;
  const offers = (card.offers ?? []).flatMap((offer) => {
    const command = commandNamed(registry, offer.command);
    if (!command || !('plan' in command)) return [offer];
    return takesSetTime(command) ? [{ ...offer, options: { at, ...offer.options } }] : [];
  });
  const root = commandPrefixAt(place, config);
  return withOptionInCommands({ ...card, offers }, { name: 'at', value: quoteWord(at) }, registry.commands, root);
}

/** A failure whose offers have been stored. The receiver puts the buttons on its card. */
export class FailedWithButtons extends Failed {
  readonly buttons: readonly CardButton[];
  constructor(value: Failure, buttons: readonly CardButton[]) {
    super(value);
    this.buttons = buttons;
  }
}

export function withActions(card: Card, actions: readonly CardButton[]): Card {
  if (actions.length === 0) return card;
  return { ...card, actions: [...(card.actions ?? []), ...actions] };
}
