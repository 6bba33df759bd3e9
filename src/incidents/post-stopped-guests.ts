import { applyExceptions, type Exception } from '../core/alerts/exceptions.ts';
import type { News } from '../core/alerts/news.ts';
import type { Card } from '../core/chat/card.ts';
import { placeKey } from '../messages/places.ts';
import { titleOf } from './news-text.ts';
import type { IncidentMessages } from './notifying/messages.ts';
import type { IncidentParts } from './parts.ts';
import { placesForNote } from './post-all-back.ts';

export const stoppedKeyPrefix = ({ cluster, at = 0 }: News): string => `stopped/${cluster}/${at}/`;

/** A guest that stopped by itself and need not run is no alert. Those of one poll share a message that mentions nobody. */
export async function postStoppedGuests(
  { outbox, clock }: IncidentParts,
  messages: IncidentMessages,
  notes: readonly News[],
  exceptions: readonly Exception[],
): Promise<void> {
  const posts = notes
    .filter((note) => !applyExceptions(exceptions, { news: [{ ...note, phase: 'opens' }] }))
    .flatMap((note) => placesForNote(messages, note, clock.now()).map((place) => ({ note, place })));
  for (const [key, [first, ...others]] of Map.groupBy(posts, ({ place }) => placeKey(place))) {
    if (!first) continue;
    const { cluster, incident } = first.note;
    const lines = others.map(({ note }) => note.title);
    const card: Card = { title: titleOf(first.note), lines, tone: 'plain', footer: `Cluster ${cluster}` };
    await outbox.show(`${stoppedKeyPrefix(first.note)}${incident}/${key}`, first.place, card);
  }
}
