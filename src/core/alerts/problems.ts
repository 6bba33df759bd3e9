import { ALERT_KEYS } from './alert-keys.ts';
import type { AcceptedState } from './exception-record.ts';
import { type Incident, serverAsStorage } from './incident.ts';
import { guestsWithProblem, newestPerMember, openMembers } from './members.ts';
import type { News } from './news.ts';
import type { NewsFacts } from './news-facts.ts';
import { hasTrait, isKind, KINDS, type NewsKind } from './news-kinds.ts';
import { type Outcome, outcomeId } from './outcome.ts';

type Names = readonly (string | undefined)[];

/** Alerts and outcomes are split into these, one for each guest or missing node, so that exceptions can add up. */
export interface Problem {
  readonly key: string;
  readonly kind: NewsKind;
  readonly vmid?: number;
  /** Otherwise the guest merely suffers from it. */
  readonly isOfGuest: boolean;
  readonly nodes: Names;
  /** A backup that only names its storage has none. */
  readonly storages: Names;
  /** The Backup Server, as `pbs:<name>`. */
  readonly server?: string;
  readonly datastore?: string;
  readonly job?: string;
  /** The absence of any of these nodes would explain it. */
  readonly needs: Names;
  readonly needsStorage?: string;
  /** The storages that a failed backup blames. */
  readonly failedOn: Names;
  /** The storages on which backups are too old. */
  readonly oldOn?: readonly string[];
  /** The guest has a recent backup on a disk that was taken out of this storage. */
  readonly swappedOutOf?: string;
  /** It says that a node is away, and no more. */
  readonly isNodeAbsence?: boolean;
  /** A token or a certificate is refused, so the other side is not off. */
  readonly isRefusal?: boolean;
  /** An outcome has no news. `history` has all with this key, oldest first. */
  readonly news?: News;
  readonly history: readonly News[];
}

/** A backup that was never made is worse than one that has left with a rotated disk. */
const oldOn = (backups: NewsFacts['oldBackups'] = []): string[] => [
  ...new Set(
    backups.flatMap(({ storage, isSwappedOut }) => (isSwappedOut ? storage : [storage, `${storage} not made`])),
  ),
];

export function stateOf(news: News): AcceptedState {
  const { incident: key, kind, severity, parts = oldOn(news.facts?.oldBackups) } = news;
  return { key, kind, severity, parts, guests: guestsWithProblem(news).map(({ vmid }) => ({ vmid })) };
}

/** An alert that has ended is judged by what was last wrong. */
export function problemsOfAlert(alert: Pick<Incident, 'news'>, allNodes: readonly string[]): Problem[] {
  // Lines that only inform, as of a replication that has turned round, say nothing about what is wrong.
  const said = alert.news.filter(({ severity, phase }) => severity !== 'info' || phase === 'ends');
  const wrong = said.filter(({ phase }) => phase !== 'ends');
  const members = [openMembers({ news: said }), newestPerMember(wrong)].find(({ length }) => length > 0) ?? alert.news;
  const histories = Map.groupBy(wrong, ({ incident }) => incident);
  return members.flatMap((news) => {
    const problem = problemOfNews(news, members, histories.get(news.incident) ?? []);
    // Lost changes are noted before their failover is, and also when the guest never starts.
    if (problem.isNodeAbsence && alert.news.some(({ facts }) => facts?.oldCopies?.length))
      return [{ ...problem, isNodeAbsence: false, needs: [] }];
    // The check after a reboot names each storage that it misses by the key of that storage's alert.
    const missed = news.parts?.map((part) => ALERT_KEYS.nodeStorage.read(part)?.storage) ?? [];
    if (missed.length > 0 && missed.every(Boolean)) return missed.map((needsStorage) => ({ ...problem, needsStorage }));
    let missing = news.kind === 'quorum-lost' ? (news.facts?.missingNodes ?? news.nodes) : undefined;
    if (news.incident === 'blind' && !problem.isRefusal) missing = allNodes;
    if (missing?.length) return missing.map((node) => ({ ...problem, needs: [node] }));
    const old = news.facts?.oldBackups;
    if (old?.length)
      return old.map((one) => ({
        ...problem,
        vmid: one.vmid,
        oldOn: oldOn([one]),
        swappedOutOf: one.isSwappedOut ? one.storage : undefined,
      }));
    const guests = guestsWithProblem(news);
    return guests.length === 0 ? problem : guests.map(({ vmid }) => ({ ...problem, vmid }));
  });
}

function problemOfNews(news: News, members: readonly News[], history: readonly News[]): Problem {
  const { incident: key, kind, facts = {}, advice } = news;
  const { topic } = KINDS[kind];
  const ownNode = ALERT_KEYS.node.read(key)?.node;
  // A full datastore is named like a storage, as `pbs:<server>/<datastore>`.
  const [ownServer, ownDatastore] = facts.storage?.startsWith('pbs:') ? facts.storage.split('/') : [];
  const server = facts.server ? serverAsStorage(facts.server) : ownDatastore && ownServer;
  const causes = kind === 'backup-too-old' ? members : [news];
  const blaming = causes.filter(({ blames }) => topic === 'backup' && (blames?.includes('storage') ?? true));
  const hasFailover = facts.soonOff || facts.recovered || history.some((earlier) => hasTrait(earlier.kind, 'failover'));
  const isNodeAbsence = ownNode !== undefined && ['node', 'replication'].includes(topic) && !hasFailover;
  return {
    key,
    kind,
    isOfGuest: news.guest !== undefined || topic === 'backup' || topic === 'guest',
    nodes: [news.node, news.from, ownNode],
    storages: topic === 'storage' || 'system' in facts ? [facts.storage, server] : [],
    server,
    datastore: server && (facts.datastore ?? ownDatastore ?? facts.storage),
    job: news.jobId ?? undefined,
    needs: isNodeAbsence ? [ownNode] : nodesNeededBy(news),
    failedOn: blaming.map((cause) => cause.facts?.storage),
    isNodeAbsence,
    isRefusal: advice?.id === 'renew-token' || advice?.id === 'accept-certificate',
    news,
    history,
  };
}

function nodesNeededBy({ kind, node, nodes = [], from, to, facts }: News): Names {
  if (KINDS[kind].topic === 'replication') return [node, from, to, facts?.target];
  if (isKind(kind, 'guest-down', 'guest-restarted', 'site-down', 'storage-offline')) return [node];
  // A fault among more nodes than two is not the doing of one.
  return isKind(kind, 'link-down', 'network-trouble', 'vpn-trouble') && nodes.length <= 2 ? [node, ...nodes] : [];
}

export function problemOfOutcome(outcome: Outcome): Problem[] {
  const { question, state, guest, node, subject, alertKey: key = `outcome/${outcomeId(outcome)}` } = outcome;
  if (state === 'good') return [];
  const common = { key, vmid: guest?.vmid, isOfGuest: true, nodes: [node], storages: [], failedOn: [], history: [] };
  switch (question) {
    case 'guest-runs':
      if (outcome.frozenSince) return [{ ...common, kind: 'guest-locked', needs: [node] }];
      if (outcome.agentSilentSince) return [{ ...common, kind: 'guest-unresponsive', needs: [] }];
      return [{ ...common, kind: 'guest-down', needs: [node] }];
    case 'replica':
      return [
        { ...common, kind: 'replication-failed', job: ALERT_KEYS.any.read(key)?.subject, needs: [node, subject] },
      ];
    case 'backup': {
      const kind = guest && subject === undefined ? 'backup-not-covered' : 'backup-too-old';
      return [
        { ...common, kind, needs: state === 'bad' ? [] : [node], failedOn: [subject], oldOn: subject ? [subject] : [] },
      ];
    }
    case 'backup-server-job': {
      const { server, datastore, job } = outcome.backupServer ?? {};
      const place = { server: server && serverAsStorage(server), datastore, job };
      return [{ ...common, ...place, kind: 'backup-server-job-late', needs: [] }];
    }
  }
}
