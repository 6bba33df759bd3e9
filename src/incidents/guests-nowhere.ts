import { findGuestsNowhere } from '../core/alerts/guests-nowhere.ts';
import { storedRecords } from '../core/store/kept-records.ts';
import type { RequestFilter } from '../core/store/store.ts';
import type { IncidentParts } from './parts.ts';

export function readGuestsNowhere(parts: IncidentParts, cluster: string, listed?: readonly number[]) {
  const { clock, config, store } = parts;
  const sources = {
    clusters: Object.keys(config.clusters),
    kept: storedRecords(store),
    request: (id: string) => store.request(id),
    requests: (filter: RequestFilter) => store.requests(filter),
    lastSeen: (name: string) => parts.lastSeen?.(name),
    now: clock.now(),
  };
  return findGuestsNowhere(cluster, sources, listed);
}
