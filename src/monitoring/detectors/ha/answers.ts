import { z } from 'zod';
import type { Stepwise } from '../../../core/give-way.ts';
import type { Observation } from '../../../core/news.ts';
import {
  entries,
  flag,
  maybe,
  name,
  num,
  ofType,
  once,
  onceInSteps,
  pathOf,
  rows,
  rowsInSteps,
  text,
} from '../read.ts';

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

const quorumRow = z.object({ quorate: flag });
const memberRow = z.object({ name, online: flag });
const masterRow = z.object({ node: name, status: text, timestamp: maybe(num) });
const fencingRow = z.object({ 'armed-state': maybe(name), resource_mode: maybe(name) });
const lrmRow = z.object({ node: name, status: maybe(text), timestamp: maybe(num) });
const serviceRow = z.object({
  sid: z.string().regex(/^(ct|vm):\d+$/),
  node: name,
  crm_state: maybe(name),
  state: name,
  request_state: maybe(name),
  failback: maybe(flag),
  group: maybe(name),
});

export const readCurrent = onceInSteps(currentIn);
export const readManager = once(managerIn);
export const readClusterStatus = once(statusIn);

function* currentIn(data: unknown): Stepwise<HaCurrent> {
  const lrms = yield* rowsInSteps(lrmRow, ofType(data, 'lrm'));
  const services = yield* rowsInSteps(serviceRow, ofType(data, 'service'));
  const of = <S extends z.ZodType>(type: string, schema: S) => rows(schema, ofType(data, type));
  const quorum = of('quorum', quorumRow)[0];
  const master = of('master', masterRow)[0];
  const fencing = of('fencing', fencingRow)[0];
  return {
    ...(quorum ? { quorate: quorum.quorate } : {}),
    ...(master ? { master: readMaster(master) } : {}),
    ...(fencing?.['armed-state'] ? { armed: fencing['armed-state'] } : {}),
    ...(fencing?.resource_mode ? { disarmMode: fencing.resource_mode } : {}),
    lrms: lrms.map(({ node, status = '', timestamp }) => ({
      node,
      mode: modeIn(status),
      timestamp,
      masked: /\((old timestamp|detected time)/.test(status),
    })),
    services: services.map(({ sid, node, state, failback, group, crm_state, request_state }) => ({
      sid,
      node,
      state,
      failback,
      group,
      crm: crm_state,
      request: request_state,
    })),
  };
}

function readMaster({ node, status, timestamp }: z.output<typeof masterRow>): NonNullable<HaCurrent['master']> {
  const words = /\(([^,)]*)/.exec(status)?.[1] ?? '';
  return {
    node,
    ...(timestamp === undefined ? {} : { timestamp }),
    idle: words === 'idle',
    old: words.startsWith('old timestamp'),
  };
}

/** `ovh2 (restart mode, watchdog standby, …)` → `restart`; a dead one's text hides its mode (PVE 9.2). */
function modeIn(status: string): string | undefined {
  const words = /\(([^,)]*)/.exec(status)?.[1]?.trim();
  if (!words || /^(old timestamp|unable to read|detected time)/.test(words)) return undefined;
  return words.endsWith(' mode') ? words.slice(0, -' mode'.length) : 'active';
}

const lrmStatus = z.object({ mode: maybe(name), timestamp: maybe(num) });
const nodeRequest = z.object({ maintenance: maybe(flag) });
const serviceStatus = z.object({
  node: maybe(name),
  target: maybe(name),
  maintenance_node: maybe(name),
  failed_nodes: maybe(z.array(name)),
});
const managerAnswer = z.object({
  manager_status: z.object({
    timestamp: maybe(num),
    node_status: z.unknown().optional(),
    node_request: z.unknown().optional(),
    service_status: z.unknown().optional(),
    disarm: maybe(z.object({ mode: maybe(name), state: maybe(name) })),
  }),
  lrm_status: z.unknown().optional(),
  quorum: maybe(z.object({ quorate: maybe(flag) })),
});

function managerIn(data: unknown): HaManager | undefined {
  const read = managerAnswer.safeParse(data);
  if (!read.success) return undefined;
  const { manager_status: manager, quorum, lrm_status } = read.data;
  const services = entries(serviceStatus, manager.service_status).filter(
    ([, one]) => one.failed_nodes ?? one.maintenance_node ?? one.target,
  );
  return {
    ...(quorum?.quorate === undefined ? {} : { quorate: quorum.quorate }),
    ...(manager.timestamp === undefined ? {} : { timestamp: manager.timestamp }),
    nodes: entries(name, manager.node_status),
    requested: entries(nodeRequest, manager.node_request)
      .filter(([, asked]) => asked.maintenance === true)
      .map(([node]) => node),
    ...(manager.disarm ? { disarm: manager.disarm } : {}),
    failed: services.flatMap(([sid, { failed_nodes }]) => (failed_nodes ? [[sid, failed_nodes] as const] : [])),
    evacuated: services.flatMap(([sid, { node, maintenance_node: left }]) =>
      node && left && node !== left ? [[sid, left] as const] : [],
    ),
    targets: services.flatMap(([sid, { target }]) => (target ? [[sid, target] as const] : [])),
    lrms: entries(lrmStatus, lrm_status).map(([node, { mode, timestamp }]) => ({ node, mode, timestamp })),
  };
}

function statusIn(data: unknown): ClusterStatus {
  const nodes = rows(memberRow, ofType(data, 'node'));
  // A host that stands alone has no cluster row, and has quorum (PVE 9.2).
  const isAlone = nodes.length === 1 && (data as unknown[]).length === 1;
  const quorate = isAlone || rows(quorumRow, ofType(data, 'cluster'))[0]?.quorate;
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

const taskRow = z.object({
  node: name,
  type: name,
  id: z.union([z.string(), z.number().transform(String)]).catch(''),
  user: text.catch(''),
  starttime: num,
  endtime: maybe(num),
  status: maybe(text),
});
export type Task = z.output<typeof taskRow>;

/** `/cluster/tasks`. */
export const readTasks = once((data): readonly Task[] => rows(taskRow, data));
