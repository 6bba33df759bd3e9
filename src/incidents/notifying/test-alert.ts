import { worded } from '../../core/alerts/advice.ts';
import type { Incident, TestAlertResult } from '../../core/alerts/incident.ts';
import type { News, Severity } from '../../core/alerts/news.ts';
import { toSeconds } from '../../core/basics/time-units.ts';
import { incidentCardKey } from '../../messages/keys.ts';
import { placeKey } from '../../messages/places.ts';
import { openIncident } from '../grouping/grouping.ts';
import type { IncidentParts } from '../parts.ts';
import { routeQuietUntil } from '../quiet-hours.ts';
import { withRouteMentions } from '../routes.ts';
import type { IncidentMessages } from './messages.ts';

/** Posts the test alert in each channel where a real one would go, with one try for each result. Pagers: ../pagers.ts. */
export async function postTestAlert(
  incident: Incident,
  messages: IncidentMessages,
  { outbox, store, adminsOn }: IncidentParts,
): Promise<readonly Promise<TestAlertResult>[]> {
  const { id, cluster, severity, openedAt } = incident;
  const results: Promise<TestAlertResult>[] = [];
  for (const route of messages.routes(incident)) {
    const place = placeKey(route.place);
    const quietUntil = routeQuietUntil(route, severity, messages.zone(cluster), openedAt);
    if (quietUntil !== undefined) {
      results.push(Promise.resolve({ place, quietUntil }));
      continue;
    }
    const key = incidentCardKey(id, route.place);
    if (!(await store.message(key)))
      await outbox.show(key, route.place, withRouteMentions(await messages.card(incident), route, severity, adminsOn));
    results.push(outbox.firstTryResult(key).then(({ posted, why }) => ({ place, note: posted?.note, failed: why })));
  }
  return results;
}

export function testIncident(cluster: string, severity: Severity, askedBy: string, now: number): Incident {
  const words = worded(`TEST ALERT, ${severity}: nothing is wrong`, [`Asked for by ${askedBy}.`]);
  const news: News = {
    kind: 'test',
    severity,
    cluster,
    incident: 'test',
    phase: 'opens',
    at: toSeconds(now),
    ...words,
  };
  return { ...openIncident([], news, now), id: `test-${now.toString(36)}` };
}
