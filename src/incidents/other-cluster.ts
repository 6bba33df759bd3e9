import type { Config } from '../config/schema.ts';
import { worded } from '../core/alerts/advice.ts';
import type { Incident, IncidentStore } from '../core/alerts/incident.ts';
import { openMembers } from '../core/alerts/members.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { ChatService } from '../core/chat/platforms.ts';
import { cardText } from '../core/text/card-text.ts';
import { coversAllGuests, placeKey } from '../messages/places.ts';
import { guestList } from '../monitoring/detection/guest-names.ts';
import { clusterAlertRoutes } from './routes.ts';

/** A posted card names another cluster only in a channel that gets that cluster's alerts too, for all its guests. */
export const mayNameClusterAt = (config: Pick<Config, 'clusters' | ChatService>, cluster: string, place: ChatPlace) =>
  clusterAlertRoutes(config, cluster).some(
    (route) => placeKey(route.place) === placeKey(place) && coversAllGuests(route),
  );

export function withOtherClusterNamed(
  incident: Incident,
  config: Pick<Config, 'clusters' | ChatService>,
  place: ChatPlace,
): Incident {
  if (!incident.news.some(({ namingOtherCluster }) => namingOtherCluster)) return incident;
  const news = incident.news.map(({ namingOtherCluster, ...nameless }) => {
    if (!namingOtherCluster || !mayNameClusterAt(config, namingOtherCluster.cluster, place)) return nameless;
    const { cluster: _, ...wording } = namingOtherCluster;
    return { ...nameless, ...wording };
  });
  return { ...incident, news };
}

/** Only one of two clusters raises the alert about their twins. This words it for the other, without naming the first. */
export async function readAlertsOfTwins(
  store: Pick<IncidentStore, 'incidents'>,
  clusters: readonly string[],
): Promise<readonly { readonly alert: Incident; readonly raisedIn: string }[]> {
  const open = await store.incidents({ kind: 'guest-twin-runs', states: ['open'] });
  return open.flatMap((raised) => {
    const member = openMembers(raised).find(({ kind }) => kind === 'guest-twin-runs');
    const cluster = member?.namingOtherCluster?.cluster;
    if (!member || cluster === undefined || !clusters.includes(cluster)) return [];
    const { kind, severity, incident, guests = [], at, startedAt } = member;
    const words = worded(cardText`Runs TWICE: ${guestList(guests, 3)}, in ${cluster} and in another cluster`);
    const news = [{ kind, severity, incident, guests, at, startedAt, cluster, phase: 'opens' as const, ...words }];
    const { id, key, state, openedAt, changedAt } = raised;
    const snoozed = raised.snoozed && { ...raised.snoozed, by: '', reason: '' };
    const alert = {
      id,
      key,
      state,
      openedAt,
      changedAt,
      snoozed,
      kind,
      severity,
      cluster,
      news,
      reminders: 0,
      flaps: 0,
    };
    return [{ alert, raisedIn: raised.cluster }];
  });
}
