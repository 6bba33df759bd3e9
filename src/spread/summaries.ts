import type { Outcome } from '../core/alerts/outcome.ts';
import { readStoredReport } from '../core/alerts/stored-news.ts';
import type { BackupServerFacts } from '../core/backups/backup-server-report.ts';
import { cachePerObject } from '../core/basics/cache-per-object.ts';
import { MINUTE, toMs } from '../core/basics/time-units.ts';
import type { Clock } from '../core/clock.ts';
import type { GuestTraffic } from '../core/cluster/guest-traffic.ts';
import type { LastSeenCluster, LastSeenGuest } from '../core/cluster/last-seen.ts';
import type { BotMembership } from '../core/store/spread.ts';
import type { ClusterHistory, GuestHistory } from '../core/twins/history.ts';
import { KeyedQueue } from '../core/waiting/keyed-queue.ts';
import { type MonitoringFacts, monitoringFactsFrom } from '../incidents/monitoring-facts.ts';
import type { GuestRoutingFacts } from '../incidents/routes.ts';
import { clusterHistoryIn } from '../monitoring/last-seen.ts';
import type { Poller } from '../monitoring/polling/poller.ts';

/**
 * A summary is the little that the leader needs of an owner's memory: the guests, which seldom change, and a pulse, which
 * always does. Both are stored as JSON.
 */

interface Pulse {
  /** This counts monitoring's checks of the cluster. */
  readonly looks?: number;
  readonly size?: ReturnType<MonitoringFacts['size']>;
  readonly nodesUp?: ReturnType<MonitoringFacts['nodesUp']>;
  readonly checkedForReceives?: ReturnType<MonitoringFacts['checkedForReceives']>;
  readonly silentAgents?: ReturnType<MonitoringFacts['silentAgents']>;
  readonly presence?: ReturnType<MonitoringFacts['presence']>;
  readonly systems?: ReturnType<MonitoringFacts['systems']>;
  readonly remoteStorages?: ReturnType<MonitoringFacts['remoteStorages']>;
  readonly lostBackups?: ReturnType<MonitoringFacts['lostBackups']>;
  readonly damagedBackups?: ReturnType<MonitoringFacts['damagedBackups']>;
  readonly incompleteBackups?: ReturnType<MonitoringFacts['incompleteBackups']>;
  readonly vitals?: ReturnType<MonitoringFacts['vitals']>;
  readonly lastSeen?: Omit<LastSeenCluster, 'guests'>;
  readonly exceptions?: ReturnType<MonitoringFacts['exceptions']>;
  readonly isSilent?: boolean;
  /** Its `guests` are only those that are gone. */
  readonly history?: ClusterHistory;
  readonly traffic?: readonly GuestTraffic[];
  readonly backupServers?: BackupServerFacts;
  /** The good outcomes of guests are many and seldom change, so they are with the guests instead. */
  readonly outcomes?: ReturnType<MonitoringFacts['outcomes']>;
}

interface Guest extends GuestRoutingFacts {
  readonly vmid: number;
  readonly name?: string;
  /** The last successful backup was made at this time, in epoch seconds. */
  readonly lastGood?: number;
  readonly agentQuestion?: ReturnType<MonitoringFacts['agentQuestion']>;
  readonly template?: true;
  readonly history?: GuestHistory;
  readonly good?: readonly Pick<Outcome, 'question' | 'subject' | 'promisedAge' | 'isFromLog'>[];
  /** The rest of what commands show of it while its cluster is silent. */
  readonly state?: Pick<LastSeenGuest, 'type' | 'node' | 'status' | 'hastate'>;
}

/** Returns both halves as JSON, or undefined while monitoring remembers nothing. */
export function summarizeCluster(poller: Poller, cluster: string): { pulse: string; guests: string } | undefined {
  const memory = poller.memory(cluster);
  if (!memory) return undefined;
  const facts = monitoringFactsFrom(poller);
  const nonTemplates = new Set(facts.guests(cluster).map(({ vmid }) => vmid));
  const seen = facts.lastSeen(cluster);
  const states = new Map(
    seen?.guests.map(({ vmid, type, node, status, hastate }) => [vmid, { type, node, status, hastate }]),
  );
  const history = clusterHistoryIn(memory);
  const unlisted = Object.entries(history?.guests ?? {}).filter(([vmid]) => !(vmid in memory.world.guests));
  const outcomes = facts.outcomes(cluster);
  const byGuest = Map.groupBy(outcomes?.all ?? [], ({ state, guest, survival = {} }) =>
    state === 'good' && !Object.values(survival).some(Boolean) ? guest?.vmid : undefined,
  );
  const guests = Object.values(memory.world.guests).map(({ vmid, name, node, type, tags, pool, lock }): Guest => {
    const template = nonTemplates.has(vmid) ? undefined : true;
    return {
      vmid,
      name,
      node,
      type,
      tags,
      pool,
      lock,
      lastGood: facts.lastGood(cluster, vmid),
      template,
      agentQuestion: facts.agentQuestion(cluster, vmid),
      good: byGuest
        .get(vmid)
        ?.map(({ question, subject, promisedAge, isFromLog }) => ({ question, subject, promisedAge, isFromLog })),
      state: states.get(vmid),
      history: history?.guests[vmid],
    };
  });
  const pulse: Pulse = {
    looks: poller.counts().get(cluster)?.looks,
    size: facts.size(cluster),
    nodesUp: facts.nodesUp(cluster),
    checkedForReceives: facts.checkedForReceives(cluster),
    silentAgents: facts.silentAgents(cluster),
    presence: facts.presence(cluster),
    remoteStorages: facts.remoteStorages(cluster),
    lostBackups: facts.lostBackups(cluster),
    damagedBackups: facts.damagedBackups(cluster),
    incompleteBackups: facts.incompleteBackups(cluster),
    vitals: facts.vitals(cluster),
    systems: facts.systems(cluster),
    lastSeen: seen && withoutGuests(seen),
    exceptions: facts.exceptions(cluster),
    isSilent: facts.isSilent(cluster),
    history: history && { ...history, guests: Object.fromEntries(unlisted) },
    backupServers: poller.backupServers(cluster),
    traffic: heaviest(poller.traffic(cluster)),
    outcomes: outcomes && { ...outcomes, all: byGuest.get(undefined) ?? [] },
  };
  return { pulse: JSON.stringify(pulse), guests: JSON.stringify(guests) };
}

/** A pulse is written every few seconds, so in a large cluster the rates of the quiet guests stay unknown. */
const MOST_RATES = 200;

function heaviest(all: readonly GuestTraffic[]): readonly GuestTraffic[] {
  const leaders = (measure: 'disk' | 'network') =>
    all.toSorted((a, b) => (b[measure] ?? 0) - (a[measure] ?? 0)).slice(0, MOST_RATES);
  return [...new Set([...leaders('disk'), ...leaders('network')])];
}

const withoutGuests = ({ guests: _, ...rest }: LastSeenCluster): Pulse['lastSeen'] => rest;

/** A cluster that has had no new check for this long counts as not monitored. */
const STALLED_AFTER_MS = toMs(3 * MINUTE);

interface ClusterSummary {
  readonly pulse: Pulse;
  /** The count of checks last changed at this time, by our clock. */
  readonly checkedAt: number;
  readonly edition: number;
  readonly guests: ReadonlyMap<number, Guest>;
}

export class ClusterSummaries {
  readonly #clock: Pick<Clock, 'now'>;
  readonly #byCluster = new Map<string, ClusterSummary>();
  readonly #queue = new KeyedQueue();
  #firstRefreshAt: number | undefined;

  readonly seen: MonitoringFacts = {
    lastGood: (cluster, vmid) => this.#byCluster.get(cluster)?.guests.get(vmid)?.lastGood,
    agentQuestion: (cluster, vmid) => this.#byCluster.get(cluster)?.guests.get(vmid)?.agentQuestion,
    marks: (cluster, vmid) => this.#byCluster.get(cluster)?.guests.get(vmid),
    size: (cluster) => this.#byCluster.get(cluster)?.pulse.size,
    nodesUp: (cluster) => this.#byCluster.get(cluster)?.pulse.nodesUp,
    checkedForReceives: (cluster) => this.#byCluster.get(cluster)?.pulse.checkedForReceives,
    silentAgents: (cluster) => this.#byCluster.get(cluster)?.pulse.silentAgents ?? [],
    presence: (cluster) => this.#byCluster.get(cluster)?.pulse.presence,
    guests: (cluster) => [...(this.#byCluster.get(cluster)?.guests.values() ?? [])].filter(({ template }) => !template),
    systems: (cluster) => this.#byCluster.get(cluster)?.pulse.systems?.map(readStoredReport),
    remoteStorages: (cluster) => this.#byCluster.get(cluster)?.pulse.remoteStorages,
    lostBackups: (cluster) => this.#byCluster.get(cluster)?.pulse.lostBackups ?? [],
    damagedBackups: (cluster) => this.#byCluster.get(cluster)?.pulse.damagedBackups ?? [],
    incompleteBackups: (cluster) => this.#byCluster.get(cluster)?.pulse.incompleteBackups ?? {},
    vitals: (cluster) => this.#byCluster.get(cluster)?.pulse.vitals,
    outcomes: (cluster) => outcomesOf(this.#byCluster.get(cluster)),
    exceptions: (cluster) => this.#byCluster.get(cluster)?.pulse.exceptions ?? [],
    lastSeen: (cluster) => lastSeenOf(this.#byCluster.get(cluster)),
    isSilent: (cluster) => this.#byCluster.get(cluster)?.pulse.isSilent === true,
    backupServers: (cluster) => this.#byCluster.get(cluster)?.pulse.backupServers,
    traffic: (cluster) => this.#byCluster.get(cluster)?.pulse.traffic ?? [],
  };

  constructor(clock: Pick<Clock, 'now'>) {
    this.#clock = clock;
  }

  /** Reads what has changed, of one cluster or of all. */
  refresh(source: Pick<BotMembership<unknown>, 'pulses' | 'guests'>, onlyCluster?: string): Promise<void> {
    return this.#queue.run('all', async () => {
      const now = this.#clock.now();
      this.#firstRefreshAt ??= now;
      for (const { cluster, edition, pulse: text } of await source.pulses(onlyCluster)) {
        const before = this.#byCluster.get(cluster);
        const pulse = JSON.parse(text) as Pulse;
        const guests =
          before?.edition === edition ? before.guests : indexByVmid(JSON.parse(await source.guests(cluster)));
        const checkedAt = before && before.pulse.looks === pulse.looks ? before.checkedAt : now;
        this.#byCluster.set(cluster, { pulse, checkedAt, edition, guests });
      }
    });
  }

  historyOf(cluster: string): ClusterHistory | undefined {
    const summary = this.#byCluster.get(cluster);
    return summary && historyInSummary(summary);
  }

  /** Whether the cluster's owner hangs, or it has none. */
  isStalled(cluster: string): boolean {
    const last = this.#byCluster.get(cluster)?.checkedAt ?? this.#firstRefreshAt;
    return last !== undefined && this.#clock.now() - last > STALLED_AFTER_MS;
  }
}

const historyInSummary = cachePerObject(({ pulse, guests }: ClusterSummary): ClusterHistory | undefined => {
  const listed = [...guests.values()].flatMap(({ vmid, history }) => (history ? [[vmid, history] as const] : []));
  return pulse.history && { ...pulse.history, guests: { ...pulse.history.guests, ...Object.fromEntries(listed) } };
});

function lastSeenOf(summary: ClusterSummary | undefined): LastSeenCluster | undefined {
  if (!summary?.pulse.lastSeen) return undefined;
  const guests = [...summary.guests.values()].flatMap(({ vmid, name = '', tags, pool, lastGood, state }) =>
    state ? [{ ...state, vmid, name, tags, pool, template: false, backupAt: lastGood }] : [],
  );
  return { ...summary.pulse.lastSeen, guests };
}

function outcomesOf(summary: ClusterSummary | undefined): Pulse['outcomes'] {
  if (!summary?.pulse.outcomes) return undefined;
  const { checkedAt, all } = summary.pulse.outcomes;
  const ofGuests = [...summary.guests.values()].flatMap(({ vmid, name, good = [] }) =>
    good.map((outcome): Outcome => ({ ...outcome, state: 'good', guest: { vmid, name } })),
  );
  return { checkedAt, all: [...all, ...ofGuests] };
}

const indexByVmid = (guests: readonly Guest[]) => new Map(guests.map((guest) => [guest.vmid, guest]));
