import { ALERT_KEYS } from '../core/alerts/alert-keys.ts';
import { closingNews, isFromMonitoring } from '../core/alerts/closing.ts';
import { cardIdOf, type Incident } from '../core/alerts/incident.ts';
import { openMembers } from '../core/alerts/members.ts';
import type { News } from '../core/alerts/news.ts';
import { ACCESS_SCHEDULES } from '../core/people/access-schedules.ts';
import { incidentKeyPrefix } from '../messages/keys.ts';
import { alertPlaces, placeKey } from '../messages/places.ts';
import { ordersOfAlerts } from './keep-off-orders.ts';
import type { PagersParts } from './pagers.ts';
import type { IncidentParts } from './parts.ts';

/** Ends the problems among one cluster's open alerts whose subject has left the config. `at` is in epoch seconds. */
export function endsOfUnconfigured(
  { automations, clusters, pbs }: IncidentParts['config'],
  open: readonly Incident[],
  at: number,
) {
  const { keepOff } = ordersOfAlerts(open);
  return open.flatMap(({ id, key, cluster, news }) =>
    openMembers({ news }).flatMap((problem): News | [] => {
      const { watch } = clusters[cluster] ?? {};
      if (!watch) return closingNews(problem, 'unmonitored', `Cluster ${cluster} is no longer in the config.`, at);
      // Commands still run without monitoring, and these alerts keep them from overwriting lost changes.
      const isGuard = keepOff.some(({ alert, node }) => alert === id || key === ALERT_KEYS.node.of({ node }));
      if (!watch.enabled && isFromMonitoring(problem) && !isGuard)
        return closingNews(problem, 'unmonitored', `Monitoring of cluster ${cluster} is switched off.`, at);
      const isOff = (schedule: string) => automations?.[schedule]?.enabled === false;
      if (problem.kind === 'ssh-access-wrong' && Object.values(ACCESS_SCHEDULES).every(isOff))
        return closingNews(problem, 'removed', 'The schedules that check SSH access are switched off.', at);
      const { incident } = problem;
      const { server } = ALERT_KEYS.datastore.read(incident) ?? ALERT_KEYS.backupServer.read(incident) ?? {};
      if (!pbs || server === undefined || pbs[server]?.cluster === cluster) return [];
      return closingNews(problem, 'removed', `Backup server ${server} is no longer in the config of ${cluster}.`, at);
    }),
  );
}

/** Only the stored messages say where a removed cluster posted. A card that another cluster shares is left to that. */
export async function showInFormerChannels(
  { config, store, outbox }: IncidentParts,
  openAtStart: readonly Incident[],
  { card, onCardOf }: Pick<PagersParts, 'card' | 'onCardOf'>,
): Promise<void> {
  for (const { id } of openAtStart.filter(({ cluster }) => !config.clusters[cluster])) {
    const alert = await store.incident(id);
    if (!alert) continue;
    const inUse = onCardOf?.(alert).flatMap(({ cluster }) => alertPlaces(config, cluster).map(placeKey));
    for (const owner of new Set([id, cardIdOf(alert)]))
      for (const { key, place } of await store.messagesUnder(`${incidentKeyPrefix(owner)}/`))
        if (!place.thread && !inUse?.includes(placeKey(place))) await outbox.show(key, place, await card(alert));
  }
}
