import type { Card } from '../core/card.ts';
import type { Place } from '../core/chat.ts';
import type { Incident, Silence } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { messageKey } from '../messages/keys.ts';
import { placeKey } from '../messages/places.ts';
import { fold } from './group.ts';
import type { IncidentMessages } from './messages.ts';
import type { IncidentParts } from './parts.ts';
import { covers } from './silences.ts';

/**
 * That a node is all back is no alert, and yet somebody waits for it. It is posted where a warning of the opposite would
 * be, and mentions nobody. What the API alone shows adds little to the node's own alert, and goes below that.
 */
export async function postAllBack(
  { outbox, store, clock }: IncidentParts,
  messages: IncidentMessages,
  news: News,
  recent: readonly Incident[],
  silences: readonly Silence[],
): Promise<void> {
  if (silences.some((silence) => covers(silence, news))) return;
  const { cluster, node, startedAt, text, facts } = news;
  const now = clock.now();
  const [title = '', ...lines] = text.split('\n');
  const card: Card = { title, lines, tone: facts?.['allBack'] ? 'good' : 'plain', footer: `Cluster ${cluster}` };
  const post = (place: Place) =>
    outbox.show(`back/${cluster}/${node ?? ''}/${startedAt ?? 0}/${placeKey(place)}`, place, card);
  if (facts?.['overSsh']) {
    const opposite = fold([], [{ ...news, severity: 'warning', phase: 'opens' }], now).changed[0]!;
    for (const route of messages.routes(opposite)) if (messages.mayPost(opposite, route, now)) await post(route.place);
    return;
  }
  const alert = recent.find(({ key }) => key === `node/${node ?? ''}`);
  if (!alert) return;
  for (const { place } of messages.routes(alert)) {
    const { posted } = (await store.message(messageKey(alert.id, place))) ?? {};
    if (posted) await post({ ...place, thread: posted.thread ?? posted.message });
  }
}
