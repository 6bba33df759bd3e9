import type { Config } from '../config/schema.ts';
import type { Place } from '../core/chat.ts';
import { alertPlace, placeKey } from './places.ts';

export interface Fallback {
  readonly place: Place;
  /** The key that the same alert has there, in case it is posted there anyway. */
  readonly twin: string;
}

/**
 * Finds where an alert is posted while its own platform is unreachable: in the cluster's first alert channel on another
 * platform. Replies in threads are not moved, since the card holds what they say.
 */
export function elsewhere(config: Pick<Config, 'clusters'>): (key: string, place: Place) => Fallback | undefined {
  const alertPlacesByCluster = Object.values(config.clusters).map(({ alerts }) => alerts.map(alertPlace));
  return (key, unreachable) => {
    if (!key.startsWith('incident/') || unreachable.thread !== undefined) return undefined;
    const clusterPlaces = alertPlacesByCluster.find((alerts) =>
      alerts.some((place) => placeKey(place) === placeKey(unreachable)),
    );
    const place = clusterPlaces?.find(({ platform }) => platform !== unreachable.platform);
    return place && { place, twin: key.replace(placeKey(unreachable), placeKey(place)) };
  };
}
