import type { Config } from '../config/schema.ts';
import type { ChatPlace } from '../core/chat.ts';
import { placeKey, placeOfSetting } from './places.ts';

export interface Fallback {
  readonly place: ChatPlace;
  /** The key that the same alert has there, in case it is posted there anyway. */
  readonly twinKey: string;
}

/**
 * Finds where an alert is posted while its own platform is unreachable: in the cluster's first alert channel on another
 * platform. Replies in threads are not moved, since the card holds what they say.
 */
export function createFallbackFinder(
  config: Pick<Config, 'clusters'>,
): (key: string, place: ChatPlace) => Fallback | undefined {
  const alertPlacesByCluster = Object.values(config.clusters).map(({ alerts }) => alerts.map(placeOfSetting));
  return (key, unreachable) => {
    if (!key.startsWith('incident/') || unreachable.thread !== undefined) return undefined;
    const clusterPlaces = alertPlacesByCluster.find((alerts) =>
      alerts.some((place) => placeKey(place) === placeKey(unreachable)),
    );
    const place = clusterPlaces?.find(({ platform }) => platform !== unreachable.platform);
    return place && { place, twinKey: key.replace(placeKey(unreachable), placeKey(place)) };
  };
}
