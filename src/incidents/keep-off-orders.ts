import { changesOfPlan } from '../core/changes/step-changes.ts';
import type { Incident } from '../core/incident.ts';
import { type KeepOffOrder, NO_ORDERS, type NodeOrders } from '../core/keep-off.ts';
import { hasTrait } from '../core/news-kinds.ts';
import { toMs } from '../core/time-units.ts';
import { lostChangesProtectionFact } from '../monitoring/detectors/ha/cleanup-news.ts';
import { nodeOfAlertKey } from './kinds.ts';
import { type LostChangeSafeguards, mustStayOff, nodeUpSince, replicasAtRisk, vmidOfJobId } from './lost-changes.ts';
import type { IncidentMessagesParts } from './parts.ts';

/** This file works out from a cluster's open alerts which nodes must stay off, and what has been done about that. */

interface ClusterOrders {
  readonly orders: NodeOrders;
  /** These open alerts say what a failover has left to do. */
  readonly cleanups: readonly Incident[];
}

/** Monitoring may need this many seconds beyond its interval to see what a run has changed. */
const MONITORING_MARGIN = 30;

type Parts = Pick<IncidentMessagesParts, 'clock' | 'config' | 'marks'> & {
  readonly store: Pick<IncidentMessagesParts['store'], 'incidents' | 'requests'>;
};

/** Reads the orders anew from the store, since only the leader learns when one is given or lifted. */
export const loadKeepOffOrders = (parts: Parts, cluster: string): Promise<NodeOrders> =>
  new KeepOffOrders(parts).of(cluster);

export class KeepOffOrders {
  readonly #parts: Parts;
  readonly #byCluster = new Map<string, ClusterOrders>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async of(cluster: string): Promise<NodeOrders> {
    return (await this.#load(cluster)).orders;
  }

  async #load(cluster: string): Promise<ClusterOrders> {
    const { store } = this.#parts;
    if (!this.#byCluster.has(cluster)) {
      await this.update(cluster, await store.incidents({ cluster, states: ['open'], limit: 5000 }));
    }
    // update() has just set it.
    return this.#byCluster.get(cluster)!;
  }

  /** Takes all open alerts of the cluster, and says whether the orders have changed. */
  async update(cluster: string, open: readonly Incident[]): Promise<boolean> {
    const before = this.#byCluster.get(cluster)?.orders ?? NO_ORDERS;
    const hasNoQuorum = open.some(({ key }) => key === 'quorum');
    const keepOff: KeepOffOrder[] = [];
    const away: string[] = [];
    for (const incident of open.filter(isOfAbsentNode).toSorted((a, b) => a.key.localeCompare(b.key, 'en'))) {
      const order = { node: nodeOfAlertKey(incident.key) ?? incident.key, alert: incident.id };
      if (mustStayOff(incident, await this.safeguards(incident))) keepOff.push({ ...order, isSoon: false });
      // Without quorum HA takes no guest, and every node that comes back helps.
      else if (isAboutToLoseChanges(incident) && !hasNoQuorum) keepOff.push({ ...order, isSoon: true });
      else away.push(order.node);
    }
    const orders = keepOff.length > 0 ? { keepOff, away, hasNoQuorum } : NO_ORDERS;
    this.#byCluster.set(cluster, { orders, cleanups: open.filter(({ kind }) => kind === 'failover-cleanup') });
    return JSON.stringify(orders) !== JSON.stringify(before);
  }

  /** Returns what protects this alert's lost changes now: what monitoring saw, plus what our runs changed a moment ago. */
  async safeguards(incident: Incident): Promise<LostChangeSafeguards> {
    if (incident.kind === 'failover-cleanup') return { disabled: new Set(), movedBack: this.#guestsAtHome(incident) };
    const risks = replicasAtRisk(incident);
    if (risks.length === 0) return { disabled: new Set() };
    const { cluster, openedAt, state } = incident;
    const { clock, config, marks, store } = this.#parts;
    const observed = await this.#observedSafeguards(incident);
    const disabled = new Set(observed?.disabled);
    const failbackOff = new Set(observed?.staying);
    const failingBack = observed?.homeward && new Set(observed.homeward);

    const interval = config.clusters[cluster]?.watch.replication ?? 0;
    const observedUntil = clock.now() - toMs(interval + MONITORING_MARGIN);
    const runs = await store.requests({ states: ['done'], cluster, since: openedAt });
    const unobservedRuns = runs.filter(({ createdAt, endedAt = createdAt }) => !observed || endedAt > observedUntil);
    for (const change of unobservedRuns.toReversed().flatMap(({ plan }) => changesOfPlan(plan))) {
      if (change.kind === 'replication' && change.how === 'disable') disabled.add(change.job);
      if (change.kind === 'replication' && change.how === 'enable') disabled.delete(change.job);
      if (change.kind !== 'ha' || change.failback === undefined) continue;
      if (!change.failback) failbackOff.add(change.vmid);
      else if (failbackOff.delete(change.vmid)) failingBack?.add(change.vmid);
    }

    const movedBack = new Set<number>();
    // While the node is away, some lists still show its guests there.
    if (state === 'resolved') {
      for (const { job, returns } of risks) {
        const vmid = vmidOfJobId(job);
        if (marks?.(cluster, vmid)?.node === returns) movedBack.add(vmid);
      }
    }
    return { disabled, failbackOff, movedBack, overwritten: new Set(observed?.overwritten), failingBack };
  }

  #guestsAtHome({ cluster, news }: Incident): ReadonlySet<number> {
    const vmids = news.flatMap(({ guests = [] }) => guests.map(({ vmid }) => vmid));
    const home = news[0]?.from;
    return new Set(vmids.filter((vmid) => home !== undefined && this.#parts.marks?.(cluster, vmid)?.node === home));
  }

  /** Returns undefined where monitoring does not track the jobs: for a guest that ran twice, and for alerts of earlier releases. */
  async #observedSafeguards({ cluster, key, state, news, resolvedAt = 0 }: Incident) {
    if (!nodeOfAlertKey(key)) return undefined;
    if (state === 'open') return newestSafeguards(news);
    if (!news.some(({ facts }) => facts?.followed === true)) return undefined;
    const { cleanups } = await this.#load(cluster);
    const isOfThisOutage = ({ news: [first] }: Incident) =>
      `node/${first?.from ?? ''}` === key && toMs(first?.startedAt ?? 0) <= resolvedAt;
    return newestSafeguards(cleanups.find(isOfThisOutage)?.news ?? []);
  }
}

const NOTHING_DONE = { disabled: [], staying: [], overwritten: [], homeward: undefined };

function newestSafeguards(news: Incident['news']) {
  const fact = news.findLast(({ facts }) => facts?.kept)?.facts?.kept;
  return lostChangesProtectionFact.safeParse(fact).data ?? NOTHING_DONE;
}

/** A failover that was found afterwards has no news about the node itself, which is up by then. */
const isOfAbsentNode = (incident: Incident): boolean =>
  nodeOfAlertKey(incident.key) !== undefined &&
  incident.news.some(({ kind }) => hasTrait(kind, 'nodeAway')) &&
  nodeUpSince(incident) === undefined;

const isAboutToLoseChanges = ({ news }: Incident): boolean =>
  news.findLast(({ kind }) => hasTrait(kind, 'nodeAway'))?.facts?.soonOff === true;
