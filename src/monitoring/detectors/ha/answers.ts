import type { Stepwise } from '../../../core/give-way.ts';
import type { Observation } from '../../../core/news.ts';
import { ClusterStatusRow } from '../../../core/pve/answers/cluster.ts';
import {
  HaLrmStatusEntry,
  HaManagerStatus,
  HaNodeRequestEntry,
  HaServiceStatusEntry,
  HaStatusRow,
  stateInHaStatus,
} from '../../../core/pve/answers/ha.ts';
import { entries, name, ofType, once, onceInSteps, pathOf, rows, rowsInSteps } from '../read.ts';
import { taskRows } from '../task-rows.ts';

/** The answers that say what HA and the cluster believe, each with the quorum of the node that was asked. */

/** Asked most often of all. */
export const HA = '/cluster/ha/status/current';

export interface LrmRow {
  readonly node: string;
  readonly mode?: string;
  /** The display says only that its stamp is old or ahead: `maintenance` and `disarm` it would still say (PVE 9.2). */
  readonly masked?: boolean;
  /** Epoch seconds by the node's clock. */
  readonly timestamp?: number;
}

export interface ServiceRow {
  readonly failback?: boolean;
  /** Of Proxmox VE 8. */
  readonly group?: string;
  readonly sid: string;
  readonly node: string;
  /** Absent while queued. */
  readonly crm?: string;
  /** The display: `starting` until the LRM has confirmed it. */
  readonly state: string;
  /** What people asked for. */
  readonly request?: string;
}

/** What {@link HA} answers. */
export interface HaCurrent {
  readonly quorate?: boolean;
  readonly master?: {
    readonly node: string;
    readonly timestamp?: number;
    readonly idle: boolean;
    readonly old: boolean;
  };
  readonly armed?: string;
  readonly disarmMode?: string;
  readonly lrms: readonly LrmRow[];
  readonly services: readonly ServiceRow[];
}

/** `/cluster/ha/status/manager_status`. */
export interface HaManager {
  readonly quorate?: boolean;
  readonly timestamp?: number;
  readonly nodes: readonly (readonly [string, string])[];
  /** Nodes somebody asked into maintenance; undefined when the answer does not say. */
  readonly requested: readonly string[];
  readonly disarm?: { readonly mode?: string | undefined; readonly state?: string | undefined };
  readonly failed: readonly (readonly [string, readonly string[]])[];
  /** Services that left a node for its maintenance, and that node. */
  readonly evacuated: readonly (readonly [string, string])[];
  /** Services on their way, and where to. */
  readonly targets: readonly (readonly [string, string])[];
  readonly lrms: readonly LrmRow[];
}

/** `/cluster/status`. */
export interface ClusterStatus {
  readonly quorate?: boolean;
  readonly nodes: readonly { readonly name: string; readonly online: boolean }[];
}

export const readCurrent = onceInSteps(currentIn);
export const readManager = once(managerIn);
export const readClusterStatus = once(statusIn);

function* currentIn(data: unknown): Stepwise<HaCurrent> {
  const allRows = yield* rowsInSteps(HaStatusRow, data);
  const {
    quorum = [],
    master = [],
    fencing = [],
    lrm = [],
    service = [],
  } = Object.groupBy(allRows, (row) => row.type ?? '');
  const [fencingRow] = fencing;
  return {
    quorate: quorum[0]?.quorate,
    master: readMaster(master[0]),
    armed: fencingRow?.['armed-state'],
    disarmMode: fencingRow?.resource_mode,
    lrms: lrm.flatMap((row) => readLrm(row) ?? []),
    services: service.flatMap((row) => readService(row) ?? []),
  };
}

function readMaster(row: HaStatusRow | undefined): HaCurrent['master'] {
  if (row?.node === undefined || row.status === undefined) return undefined;
  const state = stateInHaStatus(row.status) ?? '';
  return { node: row.node, timestamp: row.timestamp, idle: state === 'idle', old: state.startsWith('old timestamp') };
}

function readLrm({ node, status = '', timestamp }: HaStatusRow): LrmRow | undefined {
  if (node === undefined) return undefined;
  return { node, mode: modeIn(status), timestamp, masked: /\((old timestamp|detected time)/.test(status) };
}

function readService({
  sid = '',
  node,
  state,
  failback,
  group,
  crm_state,
  request_state,
}: HaStatusRow): ServiceRow | undefined {
  if (!/^(ct|vm):\d+$/.test(sid) || node === undefined || state === undefined) return undefined;
  return { sid, node, state, failback, group, crm: crm_state, request: request_state };
}

/** `ovh2 (restart mode, watchdog standby, …)` → `restart`; a dead one's text hides its mode (PVE 9.2). */
function modeIn(status: string): string | undefined {
  const words = stateInHaStatus(status)?.trim();
  if (!words || /^(old timestamp|unable to read|detected time)/.test(words)) return undefined;
  return words.endsWith(' mode') ? words.slice(0, -' mode'.length) : 'active';
}

function managerIn(data: unknown): HaManager | undefined {
  const read = HaManagerStatus.safeParse(data);
  if (!read.success) return undefined;
  const { manager_status: manager, quorum, lrm_status } = read.data;
  if (!manager) return undefined;
  const services = entries(HaServiceStatusEntry, manager.service_status).filter(
    ([, one]) => one.failed_nodes ?? one.maintenance_node ?? one.target,
  );
  return {
    ...(quorum?.quorate === undefined ? {} : { quorate: quorum.quorate }),
    ...(manager.timestamp === undefined ? {} : { timestamp: manager.timestamp }),
    nodes: entries(name, manager.node_status),
    requested: entries(HaNodeRequestEntry, manager.node_request)
      .filter(([, asked]) => asked.maintenance === true)
      .map(([node]) => node),
    ...(manager.disarm ? { disarm: manager.disarm } : {}),
    failed: services.flatMap(([sid, { failed_nodes }]) => (failed_nodes ? [[sid, failed_nodes] as const] : [])),
    evacuated: services.flatMap(([sid, { node, maintenance_node: left }]) =>
      node && left && node !== left ? [[sid, left] as const] : [],
    ),
    targets: services.flatMap(([sid, { target }]) => (target ? [[sid, target] as const] : [])),
    lrms: entries(HaLrmStatusEntry, lrm_status).map(([node, { mode, timestamp }]) => ({ node, mode, timestamp })),
  };
}

/** These are the nodes in `/cluster/status`. */
export const memberRows = once((data) =>
  rows(ClusterStatusRow, ofType(data, 'node')).filter(
    (row): row is ClusterStatusRow & { name: string } => row.name !== undefined,
  ),
);

function statusIn(data: unknown): ClusterStatus {
  const nodes = memberRows(data).flatMap(({ name, online }) => (online === undefined ? [] : [{ name, online }]));
  // A host that stands alone has no cluster row, and has quorum (PVE 9.2).
  const isAlone = nodes.length === 1 && (data as unknown[]).length === 1;
  const quorate = isAlone || rows(ClusterStatusRow, ofType(data, 'cluster'))[0]?.quorate;
  return { ...(quorate === undefined ? {} : { quorate }), nodes };
}

/** What the answer says of the quorum of the node that was asked; undefined: nothing. */
export function quorumSaid({ endpoint, status, data }: Observation): boolean | undefined {
  if (status !== 200) return undefined;
  switch (pathOf(endpoint)) {
    case '/cluster/status':
      return readClusterStatus(data).quorate;
    case HA:
      return readCurrent(data).quorate;
    case '/cluster/ha/status/manager_status':
      return readManager(data)?.quorate;
    default:
      return undefined;
  }
}

/** A task that says where and when it began. Times are epoch seconds. */
export interface Task {
  node: string;
  type: string;
  id: string;
  user: string;
  starttime: number;
  endtime?: number;
  status?: string;
}

/** `/cluster/tasks`. */
export const readTasks = once((data): readonly Task[] => {
  const tasks: Task[] = [];
  for (const { node, type, id, user, starttime, endtime, status } of taskRows(data)) {
    if (node === undefined || type === undefined || starttime === undefined) continue;
    tasks.push({ node, type, id, user, starttime, endtime, status });
  }
  return tasks;
});
