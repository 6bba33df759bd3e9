import { isDeepStrictEqual } from 'node:util';
import type { MonitoringRules } from '../config/schema.ts';
import type { Observation } from '../core/news.ts';
import {
  type ClusterStatus,
  HA,
  type HaCurrent,
  quorumSaid,
  readClusterStatus,
  readCurrent,
  type ServiceRow,
} from './detectors/ha/answers.ts';
import { storageRows } from './detectors/resources.ts';
import { tasksWithUpid } from './detectors/task-rows.ts';

/**
 * What is to be asked of one cluster and when: pure but for what it remembers. Times: epoch milliseconds. Everything is
 * due at the first look; from then on each endpoint a little before its interval is over, so that hundreds of them do
 * not fall on the same second.
 */
export interface Question {
  readonly endpoint: string;
  /** Seconds. */
  readonly every: number;
  /** The node it is asked of; it is online. */
  readonly node?: string;
}

/** What the plan has to know of a cluster; read from what passes by. */
export interface Known {
  /** By node: online. */
  readonly nodes: Readonly<Record<string, boolean>>;
  /** Where backups are kept: the node and the storage, shared ones once. */
  readonly backups: readonly { readonly node: string; readonly storage: string }[];
  /** False: the cluster has no replication job at all. */
  readonly replicates: boolean;
  /** What HA looked like, the same object until more than its timestamps change: then more is asked. */
  readonly ha: HaCurrent | undefined;
  /** Backup tasks that have ended: when one more has, what backups there are is asked again. */
  readonly ended: string;
}

export const nothingKnown: Known = { nodes: {}, backups: [], replicates: true, ha: undefined, ended: '' };

export const STATUS = '/cluster/status';
export const MANAGER = '/cluster/ha/status/manager_status';

export function questions(known: Known, watch: MonitoringRules): Question[] {
  const all = [
    { endpoint: HA, every: watch.status },
    { endpoint: MANAGER, every: watch.replication },
    { endpoint: '/cluster/tasks', every: watch.status },
    { endpoint: '/cluster/resources', every: watch.resources },
    { endpoint: '/cluster/config/nodes', every: watch.replication },
    { endpoint: '/cluster/config/qdevice', every: watch.replication },
    { endpoint: '/cluster/replication', every: watch.replication },
    { endpoint: '/cluster/backup', every: watch.backups },
    { endpoint: '/cluster/backup-info/not-backed-up', every: watch.backups },
  ];
  const online = Object.keys(known.nodes).filter((node) => known.nodes[node]);
  const ofNodes = online.flatMap((node) => [
    ...(known.replicates ? [{ node, endpoint: `/nodes/${node}/replication`, every: watch.replication }] : []),
    { node, endpoint: `/nodes/${node}/disks/zfs`, every: watch.health },
    { node, endpoint: `/nodes/${node}/netstat`, every: watch.health },
    { node, endpoint: `/nodes/${node}/tasks?typefilter=vzdump&source=all&limit=100`, every: watch.backups },
    { node, endpoint: `/nodes/${node}/certificates/info`, every: watch.slow },
    { node, endpoint: `/nodes/${node}/apt/update`, every: watch.slow },
  ]);
  const contents = known.backups
    .filter(({ node }) => known.nodes[node])
    .map(({ node, storage }) => ({
      node,
      endpoint: `/nodes/${node}/storage/${storage}/content?content=backup`,
      every: watch.backups,
    }));
  return [...all, ...ofNodes, ...contents];
}

/** When each endpoint is due. */
export class Calendar {
  readonly #due = new Map<string, number>();
  readonly #random: () => number;
  #all: readonly Question[] = [];
  #latest = Number.NEGATIVE_INFINITY;

  constructor(random: () => number = Math.random) {
    this.#random = random;
  }

  /** Those that are due, which are put off to their next time. A clock that was put back makes everything due. */
  take(all: readonly Question[], now: number): Question[] {
    if (now < this.#latest) this.#due.clear();
    this.#latest = now;
    const due = all.filter(({ endpoint }) => (this.#due.get(endpoint) ?? 0) <= now);
    for (const { endpoint, every } of due) this.#due.set(endpoint, now + every * 1000 * (1 - 0.1 * this.#random()));
    if (all === this.#all) return due;
    this.#all = all;
    const wanted = new Set(all.map(({ endpoint }) => endpoint));
    for (const endpoint of this.#due.keys()) if (!wanted.has(endpoint)) this.#due.delete(endpoint);
    return due;
  }

  /** Due at the next look. */
  hasten(which: (endpoint: string) => boolean): void {
    for (const endpoint of this.#due.keys()) if (which(endpoint)) this.#due.delete(endpoint);
  }

  /** It got no answer: due again at `at`, if not before. */
  again(endpoint: string, at: number): void {
    const due = this.#due.get(endpoint);
    if (due !== undefined && due > at) this.#due.set(endpoint, at);
  }
}

/**
 * What is known after one answer, the same object where it tells nothing new; of a node without quorum only what cannot
 * be frozen is believed by the caller.
 */
export function learn(known: Known, { endpoint, status, data }: Observation): Known {
  const withThis = <K extends keyof Known>(key: K, value: Known[K]): Known =>
    isDeepStrictEqual(known[key], value) ? known : { ...known, [key]: value };
  if (status !== 200) return known;
  switch (endpoint) {
    case STATUS:
      return withMembers(known, readClusterStatus(data).nodes);
    case HA:
      return isSameHa(known.ha, readCurrent(data)) ? known : { ...known, ha: readCurrent(data) };
    case '/cluster/resources':
      return withThis('backups', backupsIn(known, data));
    case '/cluster/replication':
      return withThis('replicates', !Array.isArray(data) || data.length > 0);
    case '/cluster/tasks':
      return withThis('ended', endedIn(data));
    default:
      return known;
  }
}

function withMembers(known: Known, told: ClusterStatus['nodes']): Known {
  const isSame =
    told.length === Object.keys(known.nodes).length && told.every((row) => known.nodes[row.name] === row.online);
  if (isSame || told.length === 0) return known;
  return { ...known, nodes: Object.fromEntries(told.map((row) => [row.name, row.online])) };
}

function endedIn(data: unknown): string {
  const told = tasksWithUpid(data).filter(({ type, status }) => type === 'vzdump' && status && status !== 'RUNNING');
  return told
    .map(({ upid }) => upid)
    .sort()
    .join('\n');
}

function backupsIn(known: Known, data: unknown): Known['backups'] {
  const seen = new Set<string>();
  return storageRows(data)
    .filter(({ content, status, node }) => /\bbackup\b/.test(content) && status !== 'unknown' && known.nodes[node])
    .filter(({ storage, node, shared }) => {
      const key = shared ? storage : `${node}/${storage}`;
      return !seen.has(key) && seen.add(key);
    })
    .map(({ node, storage }) => ({ node, storage }));
}

/** Proxmox lists services in the order of their names; another order costs one question more. */
function isSameHa(before: HaCurrent | undefined, now: HaCurrent): boolean {
  if (!before || before.quorate !== now.quorate || before.master?.node !== now.master?.node) return false;
  if (before.lrms.length !== now.lrms.length || before.services.length !== now.services.length) return false;
  return now.services.every((row, index) => isSameService(row, before.services[index]!));
}

const isSameService = (a: ServiceRow, b: ServiceRow): boolean =>
  a.sid === b.sid && a.node === b.node && a.crm === b.crm && a.state === b.state && a.request === b.request;

/** False when the node that answers says of itself that it has no quorum: what else it tells is frozen. */
export function hasQuorum(answer: Observation): boolean {
  return (answer.endpoint !== STATUS && answer.endpoint !== HA) || quorumSaid(answer) !== false;
}
