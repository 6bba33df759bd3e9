import type { Card } from '../core/card.ts';
import type { ChatPlace } from '../core/chat.ts';
import type { Store } from '../core/store.ts';
import { escalatedCardKey, mirroredCardKey, requestCardKey } from '../messages/keys.ts';
import { placeKey } from '../messages/places.ts';
import { requestOfDetailsRef } from '../requests/plan-card.ts';

/**
 * Answers the button Details, which a plan has where the chat can neither fold text nor put it below the buttons.
 * The answer is a part of a card that stands where the button was pressed, so whoever reads there may have it.
 * Resolves undefined for any other button, and in any other place.
 */
export async function planDetailsCard(
  ref: string,
  place: ChatPlace,
  store: Pick<Store, 'message'>,
): Promise<Card | undefined> {
  const id = requestOfDetailsRef(ref);
  if (id === undefined) return undefined;
  for (const key of [requestCardKey(id), mirroredCardKey(id, place), escalatedCardKey(id, place)]) {
    const message = await store.message(key);
    if (!message || placeKey(message.place) !== placeKey(place)) continue;
    if (message.place.thread !== undefined && message.place.thread !== place.thread) continue;
    const { actions = [], details = [], title } = message.card;
    return {
      title: `Details · ${title}`,
      tone: 'plain',
      lines: details,
      actions: actions.filter(({ isInDetails }) => isInDetails).map(({ isInDetails: _folded, ...button }) => button),
      private: true,
    };
  }
  return undefined;
}
