import type { Config } from '../config/schema.ts';
import type { Incident } from '../core/alerts/incident.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { ChatService } from '../core/chat/platforms.ts';
import { coversAllGuests, placeKey } from '../messages/places.ts';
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
