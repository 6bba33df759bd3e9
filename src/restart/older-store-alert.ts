import type { Config } from '../config/schema.ts';
import { worded } from '../core/alerts/advice.ts';
import { type News, PROVEN_WELL } from '../core/alerts/news.ts';
import { toSeconds } from '../core/basics/time-units.ts';
import type { Store } from '../core/store/store.ts';
import { formatDateAndTime } from '../core/text/format.ts';
import type { Incidents } from '../incidents/incidents.ts';
import { noticePlaces, placeKey } from '../messages/places.ts';
import type { OlderStore } from '../runs/change-hold.ts';
import { ALLOW_CHANGES } from '../runs/change-hold.ts';

const KEY = 'store/older';

/** Keeps the alert open for as long as changes are held. Clusters that post in the same channels get one between them. */
export async function showOlderStoreAlert(
  older: OlderStore,
  now: number,
  { config, incidents, store }: { readonly config: Config; readonly incidents: Incidents; readonly store: Store },
): Promise<void> {
  const groups = Map.groupBy(Object.keys(config.clusters), (name) => noticePlaces(config, name).map(placeKey).join());
  for (const clusters of groups.values()) {
    const [cluster = ''] = clusters;
    const open = await store.incidents({ cluster, states: ['open'] });
    const shown = open.flatMap(({ news }) => news).findLast(({ incident }) => incident === KEY);
    const time = (ms: number) => formatDateAndTime(ms, config.clusters[cluster]?.zone ?? 'UTC');
    const forgotten = `Decisions from ${time(older.from)} to ${time(older.until)} may be forgotten: denials, revoked access, silences and read-only mode.`;
    const common = { kind: 'store-outdated', cluster, incident: KEY, at: Math.floor(toSeconds(now)) } as const;
    const gap = String(older.until);

    let news: News | undefined;
    if (!clusters.some((name) => older.held.includes(name))) {
      const words = worded('An admin has allowed changes again', [forgotten]);
      if (shown) news = { ...common, ...PROVEN_WELL, severity: 'info', ...words };
    } else if (!shown?.parts?.includes(gap)) {
      const phase = shown ? 'goes-on' : 'opens';
      news = { ...common, phase, severity: 'critical', parts: [gap], ...alertWords(forgotten, older.proof) };
    }
    if (news) await incidents.take(cluster, [news]);
  }
}

function alertWords(forgotten: string, proof: string) {
  const lines = [
    forgotten,
    proof,
    'Requests that were open are not continued. New changes wait for an admin, unless they keep data or end access.',
    'For part of that time, nothing was monitored.',
  ];
  return worded('Bascule started from an OLDER copy of its store', lines, {
    id: 'allow-changes',
    says: 'read the chat of that time, and repeat what still applies. Make sure that no second bot runs. Then an admin allows changes.',
    needs: [],
    command: ALLOW_CHANGES,
  });
}
