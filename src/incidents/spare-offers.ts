import { worded } from '../core/alerts/advice.ts';
import type { Incident } from '../core/alerts/incident.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import { isNewerThanBackups } from '../core/recovery/judge-comeback.ts';
import {
  findCopiesOnSpare,
  findSpares,
  lostClusterOf,
  recoverOnSpareOffer,
  type SpareMemory,
} from '../core/recovery/lost-cluster.ts';
import type { Store } from '../core/store/store.ts';
import { cardText } from '../core/text/card-text.ts';
import { bold, joinText } from '../core/text/parts.ts';

/** The alert about a cluster that does not answer offers its spares. They are looked up as the card is drawn. */

/** `mayName` says whether the channel of the card may learn of that cluster. */
export function withSpareOffers(
  incident: Incident,
  clusters: Readonly<Record<string, unknown>>,
  memory: SpareMemory,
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
  const sources = hasNewerCopies(cluster, named[0] ?? nameless, memory)
    ? 'ZFS copies or backups, whichever are newer,'
    : 'backups';
  const line = `Only if you have seen that all its nodes are off: its guests can come back from their ${sources} on ${named[0] ?? 'another cluster'}.`;
  const news = incident.news.map((one) => {
    // A cluster that refuses the token or shows another certificate still runs.
    if (one.advice?.id !== 'reach-cluster') return one;
    const advice = { ...one.advice, further: [...(one.advice.further ?? []), line] };
    return { ...one, advice, offers: [...(one.offers ?? []), ...offers] };
  });
  return { ...incident, news };
}

function hasNewerCopies(cluster: string, spare: string | undefined, memory: SpareMemory): boolean {
  const copies = findCopiesOnSpare(cluster, spare ?? '', memory);
  if (copies.size === 0) return false;
  const guests = memory.lastSeen?.(cluster)?.guests ?? [];
  return guests.some(({ vmid, backupAt = 0 }) => isNewerThanBackups(copies.get(vmid) ?? 0, [{ at: backupAt }]));
}

function hasGuestsToRecover(cluster: string, spares: readonly string[], { lastSeen }: SpareMemory): boolean {
  const guestsOf = (name: string) => lastSeen?.(name)?.guests ?? [];
  const running = spares.flatMap(guestsOf).filter(({ status }) => status === 'running');
  const back = new Set(running.map(({ vmid, name }) => `${vmid} ${name}`));
  return guestsOf(cluster).some(({ vmid, name, wasRunning }) => wasRunning !== false && !back.has(`${vmid} ${name}`));
}

export interface SpareRecovery {
  readonly request: string;
  /** The nodes that still have the guests, and would boot them. */
  readonly nodes: readonly string[];
}

/** A request that has failed counts if one of its guests has arrived. */
export async function readSpareRecoveries(
  { store, lastSeen }: { readonly store: Pick<Store, 'requests'> } & SpareMemory,
  alerts: readonly Incident[],
): Promise<SpareRecovery[]> {
  const alert = alerts.find(({ kind, state }) => kind === 'cluster-blind' && state === 'open');
  if (!alert) return [];
  const commands = ['recover', 'ct recover', 'vm recover'];
  const requests = await store.requests({
    commands,
    states: ['running', 'done', 'failed'],
    since: alert.openedAt - ASKED_EARLIER_MS,
  });
  return requests.flatMap(({ id, cluster, plan, state }) => {
    const lost = lostClusterOf(plan);
    const hasArrived = lastSeen?.(cluster)?.guests.some(({ vmid }) => plan.guests?.some((one) => one.vmid === vmid));
    const counts = lost?.cluster === alert.cluster && (state !== 'failed' || hasArrived);
    return counts ? { request: id, nodes: lost.nodes } : [];
  });
}

/** Somebody who has seen a host die may ask before its alert opens. */
const ASKED_EARLIER_MS = toMs(10 * MINUTE);

/** Once its guests run on a spare, switching the host on would do harm, so this replaces the advice to look after its power. */
export function withOrderAfterRecovery(incident: Incident, recoveries: readonly SpareRecovery[] = []): Incident {
  if (incident.kind !== 'cluster-blind' || incident.state !== 'open' || recoveries.length === 0) return incident;
  const nodes = [...new Set(recoveries.flatMap((one) => one.nodes))].join(', ');
  const links = recoveries.map(({ request }) => ({ says: `request ${request}`, to: { request } }));
  const order = [
    cardText`${bold(`Start ${nodes} only with the guests’ network unplugged.`)} Guests were restored on a spare, and would run twice.`,
    cardText`Root’s line that keeps them from booting is in the result of ${joinText(links, ' and ')}.`,
  ];
  const says = `leave ${nodes} off until you can start it that way and type that line.`;
  const news = incident.news.map((one) => {
    if (one.advice?.id !== 'reach-cluster') return one;
    return { ...one, ...worded(one.title, [...order, ...one.lines], { ...one.advice, id: 'boot-unplugged', says }) };
  });
  return { ...incident, news };
}
