import type { Incident } from '../core/alerts/incident.ts';
import { type KeepOffOrder, NO_ORDERS, type NodeOrders } from '../core/alerts/keep-off.ts';
import { isKind, kindHasTrait } from '../core/alerts/news-kinds.ts';
import { judgeRejoin } from '../core/ha/rejoin.ts';
import type { Store } from '../core/store/store.ts';
import { copiesOfAlert, nodeUpSince } from './failover/alert-copies.ts';
import { openReceives } from './failover/ended-receive.ts';
import { nodeOfAlertKey } from './kinds.ts';

/** This file reads from a cluster's open alerts which nodes must not rejoin it. */

interface Parts {
  readonly store: Pick<Store, 'incidents'>;
}

/** Reads the orders anew from the store, since only the leader learns when one is given or lifted. */
export const loadKeepOffOrders = async ({ store }: Parts, cluster: string): Promise<NodeOrders> =>
  ordersOfAlerts(await store.incidents({ cluster, states: ['open'] }));

export class KeepOffOrders {
  readonly #parts: Parts;
  readonly #byCluster = new Map<string, NodeOrders>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async of(cluster: string): Promise<NodeOrders> {
    const orders = this.#byCluster.get(cluster) ?? (await loadKeepOffOrders(this.#parts, cluster));
    if (!this.#byCluster.has(cluster)) this.#byCluster.set(cluster, orders);
    return orders;
  }

  /** The card of an alert without news changes too when a keep-off order comes or goes. */
  updateAndFindAffected(cluster: string, known: readonly Incident[], changed: readonly Incident[]) {
    const changedIds = new Set(changed.map(({ id }) => id));
    const unchanged = known.filter(({ id }) => !changedIds.has(id));
    const isOpen = ({ state }: Incident) => state === 'open';
    const haveOrdersChanged = this.update(cluster, [...changed, ...unchanged].filter(isOpen));
    return haveOrdersChanged ? unchanged.filter(isOpen) : [];
  }

  /** Takes all open alerts of the cluster, and says whether the orders have changed. */
  update(cluster: string, open: readonly Incident[]): boolean {
    const before = this.#byCluster.get(cluster) ?? NO_ORDERS;
    const orders = ordersOfAlerts(open);
    this.#byCluster.set(cluster, orders);
    return JSON.stringify(orders) !== JSON.stringify(before);
  }
}

/** Silenced alerts count too: a node with lost changes must still stay off. */
export function ordersOfAlerts(open: readonly Incident[]): NodeOrders {
  const hasNoQuorum = open.some(({ key }) => key === 'quorum');
  const cleanups = open.filter(({ kind }) => kind === 'failover-cleanup');
  const keepOff: KeepOffOrder[] = [];
  const away: string[] = [];
  const absent = open.filter(isOfAbsentNode);
  const waiting = openReceives(open).filter(({ state }) => state !== 'vanished');
  for (const incident of absent.toSorted((a, b) => a.key.localeCompare(b.key, 'en'))) {
    const node = nodeOfAlertKey(incident.key) ?? incident.key;
    const receive = waiting.find(({ news }) => hasSent(incident, news) || !absent.some((one) => hasSent(one, news)));
    if (receive) keepOff.push({ node, alert: receive.alert.id, isSoon: false, isForReceive: true });
    const forbidding = [incident, ...cleanups].find(
      (alert) => judgeRejoin(copiesOfAlert(alert).filter((copy) => copy.node === node))?.is === 'forbidden',
    );
    if (forbidding) keepOff.push({ node, alert: forbidding.id, isSoon: false });
    // Without quorum HA takes no guest, and every node that comes back helps.
    else if (isAboutToLoseChanges(incident) && !hasNoQuorum) keepOff.push({ node, alert: incident.id, isSoon: true });
    else if (!receive) away.push(node);
  }
  const restored = open
    .filter(({ kind }) => kind === 'guest-beside-copy')
    .map(({ id, news: [first] }) => ({ node: first?.from, vmid: first?.guests?.[0]?.vmid, alert: id }));
  // Each change redraws all open alerts, so the rest is noted only while some card depends on it.
  if (keepOff.length + cleanups.length + restored.length === 0 && !open.some(hasGuestsElsewhere)) return NO_ORDERS;
  const idByNode = cleanups.flatMap(({ id, news: [first] }) => (first?.from ? [[first.from, id] as const] : []));
  return {
    keepOff,
    away,
    hasNoQuorum,
    cleanups: Object.fromEntries(idByNode.sort()),
    ...(restored.length > 0 && { restored }),
  };
}

/** If the sender of an unfinished receive is not known, it may be any absent node. */
const hasSent = (outage: Incident, { guest }: Incident['news'][number]): boolean =>
  copiesOfAlert(outage).some(({ vmid }) => vmid === guest?.vmid);

/** Whether the alert can change what the result of a request says about a failed node. */
export const bearsOnResults = ({ key, kind }: Incident): boolean =>
  nodeOfAlertKey(key) !== undefined || isKind(kind, 'guest-beside-copy', 'unfinished-receive');

const hasGuestsElsewhere = ({ news }: Incident): boolean =>
  news.some(({ kind, facts }) => kindHasTrait(kind, 'failover') || facts?.rescue || facts?.recovered);

/** A failover that was found afterwards has no news about the node itself, which is up by then. */
export const isOfAbsentNode = (incident: Incident): boolean =>
  nodeOfAlertKey(incident.key) !== undefined &&
  incident.news.some(({ kind }) => kindHasTrait(kind, 'nodeAway')) &&
  nodeUpSince(incident) === undefined;

const isAboutToLoseChanges = ({ news }: Incident): boolean =>
  news.findLast(({ kind }) => kindHasTrait(kind, 'nodeAway'))?.facts?.soonOff === true;
