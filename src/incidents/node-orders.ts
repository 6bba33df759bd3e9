import { changesOf } from '../core/changes/of-step.ts';
import type { Incident } from '../core/incident.ts';
import { type KeepOff, NO_ORDERS, type NodeOrders } from '../core/keep-off.ts';
import { keptFact } from '../monitoring/detectors/ha/cleanup-news.ts';
import { guestOfJob, mustStayOff, replicasAtRisk, type Since, upSince } from './lost-changes.ts';
import type { IncidentMessagesParts } from './parts.ts';

/** What the open alerts of a cluster mean for each other: which nodes must stay off, and what was done about that. */

interface Known {
  readonly orders: NodeOrders;
  /** The open alerts of what a failover has left to do. */
  readonly cleanups: readonly Incident[];
}

/** Seconds that monitoring may need, beyond its pace, to see what a run has changed. */
const SEEN_WITHIN = 30;

type Parts = Pick<IncidentMessagesParts, 'clock' | 'config' | 'marks'> & {
  readonly store: Pick<IncidentMessagesParts['store'], 'incidents' | 'requests'>;
};

/** Read anew from the store: only the bot that leads hears when an order is given or lifted. */
export const storedOrders = (parts: Parts, cluster: string): Promise<NodeOrders> => new OpenOrders(parts).of(cluster);

export class OpenOrders {
  readonly #parts: Parts;
  readonly #known = new Map<string, Known>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  async of(cluster: string): Promise<NodeOrders> {
    return (await this.#knownOf(cluster)).orders;
  }

  async #knownOf(cluster: string): Promise<Known> {
    const { store } = this.#parts;
    if (!this.#known.has(cluster))
      await this.update(cluster, await store.incidents({ cluster, states: ['open'], limit: 5000 }));
    return this.#known.get(cluster)!;
  }

  /** Takes all open alerts of the cluster, and says whether the orders are others now. */
  async update(cluster: string, open: readonly Incident[]): Promise<boolean> {
    const before = this.#known.get(cluster)?.orders ?? NO_ORDERS;
    const hasNoQuorum = open.some(({ key }) => key === 'quorum');
    const keepOff: KeepOff[] = [];
    const away: string[] = [];
    for (const incident of open.filter(isOfAbsentNode).toSorted((a, b) => a.key.localeCompare(b.key, 'en'))) {
      const order = { node: incident.key.slice('node/'.length), alert: incident.id };
      if (mustStayOff(incident, await this.since(incident))) keepOff.push({ ...order, isSoon: false });
      // Without quorum HA takes no guest, and every node that comes back helps.
      else if (isAboutToLoseChanges(incident) && !hasNoQuorum) keepOff.push({ ...order, isSoon: true });
      else away.push(order.node);
    }
    const orders = keepOff.length > 0 ? { keepOff, away, hasNoQuorum } : NO_ORDERS;
    this.#known.set(cluster, { orders, cleanups: open.filter(({ kind }) => kind === 'failover-cleanup') });
    return JSON.stringify(orders) !== JSON.stringify(before);
  }

  /** What keeps the lost changes of this alert now: as monitoring saw it, and as runs of ours left it a moment ago. */
  async since(incident: Incident): Promise<Since> {
    const risks = replicasAtRisk(incident);
    if (risks.length === 0) return { disabled: new Set() };
    const { cluster, openedAt, state } = incident;
    const { clock, config, marks, store } = this.#parts;
    const seen = await this.#seen(incident);
    const [disabled, staying] = [new Set(seen?.disabled), new Set(seen?.staying)];
    const homeward = seen?.homeward && new Set(seen.homeward);
    const unseenFrom = clock.now() - ((config.clusters[cluster]?.watch.replication ?? 0) + SEEN_WITHIN) * 1000;
    const done = await store.requests({ states: ['done'], cluster, since: openedAt });
    const counting = done.filter(({ createdAt, endedAt = createdAt }) => !seen || endedAt > unseenFrom);
    for (const change of counting.toReversed().flatMap(({ plan }) => changesOf(plan))) {
      if (change.kind === 'replication' && change.how === 'disable') disabled.add(change.job);
      if (change.kind === 'replication' && change.how === 'enable') disabled.delete(change.job);
      if (change.kind !== 'ha' || change.failback === undefined) continue;
      if (!change.failback) staying.add(change.vmid);
      else if (staying.delete(change.vmid)) homeward?.add(change.vmid);
    }
    // While the node is away, some lists still show its guests there.
    const home = risks.filter(
      ({ job, returns }) => state === 'resolved' && marks?.(cluster, guestOfJob(job))?.node === returns,
    );
    return {
      disabled,
      staying,
      home: new Set(home.map(({ job }) => guestOfJob(job))),
      overwritten: new Set(seen?.overwritten),
      ...(homeward ? { homeward } : {}),
    };
  }

  /** It is undefined where monitoring does not follow the jobs: of a guest that ran twice, and of earlier releases. */
  async #seen({ cluster, key, state, news, resolvedAt = 0 }: Incident) {
    const lastKept = (some: Incident['news']) =>
      keptFact.safeParse(some.findLast(({ facts }) => facts?.['kept'])?.facts?.['kept']).data ?? NOTHING_DONE;
    if (!key.startsWith('node/')) return undefined;
    if (state === 'open') return lastKept(news);
    if (!news.some(({ facts }) => facts?.['followed'] === true)) return undefined;
    const { cleanups } = await this.#knownOf(cluster);
    const isOfThisOutage = ({ news: [first] }: Incident) =>
      `node/${first?.from ?? ''}` === key && (first?.startedAt ?? 0) * 1000 <= resolvedAt;
    return lastKept(cleanups.find(isOfThisOutage)?.news ?? []);
  }
}

const NOTHING_DONE = { disabled: [], staying: [], overwritten: [], homeward: undefined };

/** A failover that was found afterwards has no news of the node itself, which is up then. */
const isOfAbsentNode = (incident: Incident): boolean =>
  incident.key.startsWith('node/') &&
  incident.news.some(({ kind }) => /^node-(lost|shutdown|reboot)$/.test(kind)) &&
  upSince(incident) === undefined;

const isAboutToLoseChanges = ({ news }: Incident): boolean =>
  news.findLast(({ kind }) => /^node-(lost|shutdown|reboot)$/.test(kind))?.facts?.['soonOff'] === true;
