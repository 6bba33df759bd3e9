import type { Incident } from '../core/alerts/incident.ts';
import type { ClusterMemories } from '../core/cluster/last-seen.ts';
import { findSpares, recoverOnSpareOffer, type SpareMemory } from '../core/recovery/lost-cluster.ts';

/** The alert about a cluster that does not answer offers its spares. They are looked up as the card is drawn. */

type Memory = SpareMemory & Partial<Pick<ClusterMemories, 'lastSeen'>>;

/** `mayName` says whether the channel of the card may learn of that cluster. */
export function withSpareOffers(
  incident: Incident,
  clusters: Readonly<Record<string, unknown>>,
  memory: Memory,
  mayName: (cluster: string) => boolean,
): Incident {
  if (incident.kind !== 'cluster-blind' || incident.state !== 'open') return incident;
  const { cluster } = incident;
  const spares = findSpares(cluster, Object.keys(clusters), memory);
  if (spares.length === 0 || !hasGuestsToRecover(cluster, spares, memory)) return incident;
  const named = spares.filter(mayName);
  const [nameless] = spares.filter((spare) => !named.includes(spare));
  const offers = [
    ...named.map((spare) => recoverOnSpareOffer(cluster, spare)),
    ...(nameless === undefined ? [] : [recoverOnSpareOffer(cluster, nameless, 'another cluster')]),
  ];
  const line = `Only if you have seen that all its nodes are off: its guests can come back from their backups on ${named[0] ?? 'another cluster'}.`;
  const news = incident.news.map((one) => {
    // A cluster that refuses the token or shows another certificate still runs.
    if (one.advice?.id !== 'reach-cluster') return one;
    const advice = { ...one.advice, further: [...(one.advice.further ?? []), line] };
    return { ...one, advice, offers: [...(one.offers ?? []), ...offers] };
  });
  return { ...incident, news };
}

function hasGuestsToRecover(cluster: string, spares: readonly string[], { lastSeen }: Memory): boolean {
  const guestsOf = (name: string) => lastSeen?.(name)?.guests ?? [];
  const running = spares.flatMap(guestsOf).filter(({ status }) => status === 'running');
  const back = new Set(running.map(({ vmid, name }) => `${vmid} ${name}`));
  return guestsOf(cluster).some(({ vmid, name, wasRunning }) => wasRunning !== false && !back.has(`${vmid} ${name}`));
}
