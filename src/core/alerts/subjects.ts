import type { SystemName } from '../systems/systems.ts';
import { ALERT_KEYS } from './alert-keys.ts';
import { isMonitoringGap } from './incident.ts';
import { guestsWithProblem } from './members.ts';
import type { News } from './news.ts';
import { isKind, kindInfo } from './news-kinds.ts';

/** The subjects that a summary can answer for. Each says which news are about it. summary.ts applies them. */

export type Subject = (news: News, scope: Scope) => boolean;

/** What one answer is limited to. A field that is left out sets no limit. */
export interface Scope {
  readonly vmids?: ReadonlySet<number>;
  readonly node?: string;
  readonly storages?: readonly string[];
  readonly system?: SystemName;
}

type Topic = ReturnType<typeof kindInfo>['topic'];

const hasTopic = ({ kind }: News, ...topics: readonly Topic[]): boolean => topics.includes(kindInfo(kind).topic);

export function guestsOfNews(news: News): readonly number[] {
  const { stillDown, recovered = [] } = news.facts ?? {};
  const others = [...(stillDown === true ? [] : (stillDown ?? [])), ...recovered];
  return [...guestsWithProblem(news), ...others].map(({ vmid }) => vmid);
}

const isOfGuests = (news: News, { vmids }: Scope): boolean =>
  !vmids || guestsOfNews(news).some((vmid) => vmids.has(vmid));

function nodesOfNews({ node, nodes = [], from, incident, facts = {} }: News): readonly string[] {
  const named = [node, from, ALERT_KEYS.node.read(incident)?.node].filter((name) => name !== undefined);
  return [...named, ...nodes, ...(facts.nodes ?? []), ...(facts.between ?? [])];
}

const isOnNode = (news: News, { node }: Scope): boolean => node === undefined || nodesOfNews(news).includes(node);

/** The name of the Backup Server that the news are about, or that has their datastore or job. */
export function backupServerOf({ incident, facts = {} }: News): string | undefined {
  const ofKey = ALERT_KEYS.datastore.read(incident) ?? ALERT_KEYS.backupServer.read(incident);
  return (
    facts.server ??
    ofKey?.server ??
    /^pbs:([^/]+)/.exec(facts.storage ?? '')?.[1] ??
    /^pbs\/([^/]+)/.exec(incident)?.[1]
  );
}

/** The storage of Proxmox VE that is full, away or on the wrong disk. */
export function storageInTrouble(news: News): string | undefined {
  if (news.kind === 'storage-on-root-disk') return ALERT_KEYS.backupsOnRoot.read(news.incident)?.storage;
  const isOfStorage = isKind(news.kind, 'storage-full', 'storage-offline', 'share-trouble');
  return isOfStorage && backupServerOf(news) === undefined ? news.facts?.storage : undefined;
}

/** A shared storage names no node, and so is on each. */
function isOfStorages(news: News, { node, storages }: Scope): boolean {
  const storage = storageInTrouble(news);
  if (storage === undefined || storages?.includes(storage) === false) return false;
  // Absent thick LVM is critical even if only one node misses it.
  const isElsewhere = news.severity === 'critical' && node && news.facts?.nodes?.includes(node) === false;
  return !isElsewhere && (node === undefined || (news.node ?? node) === node);
}

export const THE_CLUSTER: Subject = () => true;

/** For a summary whose findings raise no alerts. An open error still costs its tick. */
export const NO_ALERTS: Subject = () => false;

/** Whether guests run. Their backups and replicas have summaries of their own. */
export const GUESTS: Subject = (news, scope) =>
  (hasTopic(news, 'guest', 'node') || (hasTopic(news, 'ha') && news.kind !== 'ha-may-not-start')) &&
  guestsOfNews(news).length > 0 &&
  isOfGuests(news, scope);

/** All that names the guest, and the storages that hold its disks. */
export const ONE_GUEST: Subject = (news, scope) => isOfGuests(news, scope) || isOfStorages(news, scope);

export const NODES: Subject = (news, scope) =>
  (hasTopic(news, 'node') || ALERT_KEYS.node.matches(news.incident) || news.facts?.system === 'nodes') &&
  isOnNode(news, scope);

/** The node with its hardware, links and storages, and what is left to do there after an outage. */
export const ONE_NODE: Subject = (news, scope) => {
  const isLeftThere = isKind(news.kind, 'failover-cleanup', 'old-disks-kept');
  const isOfHost = hasTopic(news, 'quorum', 'system', 'storage') && news.guest === undefined;
  return NODES(news, scope) || isOfStorages(news, scope) || ((isLeftThere || isOfHost) && isOnNode(news, scope));
};

export const QUORUM: Subject = (news) => hasTopic(news, 'quorum');

export const HA: Subject = (news) => hasTopic(news, 'ha');

export const REPLICATION: Subject = (news, scope) => {
  const isOfReplica = news.kind === 'system-disk-left-out' && news.incident.endsWith('/replica');
  const isOfJob = isKind(news.kind, 'failover-cleanup', 'unfinished-receive', 'disk-in-doubt');
  return (hasTopic(news, 'replication') || isOfReplica || isOfJob) && isOfGuests(news, scope);
};

/** Whether guests would start on another node. */
export const FAILOVER: Subject = ({ kind }) => kind === 'ha-may-not-start';

/** `scope.storages` are those of Proxmox VE that are on a Backup Server. */
export const BACKUP_SERVERS: Subject = (news, { storages = [] }) =>
  backupServerOf(news) !== undefined || isOfStorages(news, { storages });

/** `scope.storages` are those that take backups. They and their servers matter for every guest. */
export const BACKUPS: Subject = (news, scope) => {
  if (news.kind === 'storage-on-root-disk' || BACKUP_SERVERS(news, scope)) return true;
  return hasTopic(news, 'backup') && !REPLICATION(news, {}) && isOfGuests(news, scope);
};

export const STORAGES: Subject = (news, scope) =>
  isOfStorages(news, scope) || (hasTopic(news, 'storage') && scope.storages === undefined && scope.node === undefined);

export const SYSTEMS: Subject = (news, { system }) => {
  if (system !== undefined) return news.facts?.system === system;
  return hasTopic(news, 'system', 'storage') || news.facts?.system !== undefined || isMonitoringGap(news);
};

/** The copies from which guests would come back. */
export const RECOVERY: Subject = (news, scope) =>
  [BACKUPS, REPLICATION, FAILOVER].some((subject) => subject(news, scope));
