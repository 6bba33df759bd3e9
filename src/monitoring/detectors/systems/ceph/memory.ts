import type { Observation } from '../../../../core/news.ts';
import { pathOf } from '../../read.ts';
import type { Ask, Scene } from '../system.ts';
import { type Disk, readDisks, readStatus, type Status } from './answers.ts';
import { type Course, type Good, goodAfter } from './state.ts';

/** Whom to ask about Ceph, and what a call that fails means. */

export interface CephMemory {
  /** With who gave it. */
  good?: Good & { endpoint: string; node: string };
  course?: Course;
  /** Since then, by endpoint. */
  failed: Record<string, Failure>;
  tree?: { disks: Disk[]; during: string };
  /** A storage is on some Ceph, be it another cluster's. */
  hasStorage?: boolean;
  /** When Proxmox itself last answered. */
  apiAt?: number;
}

export interface Failure {
  /** absent: that node has no Ceph. silent: Ceph did not answer. unread: it says nothing about Ceph. */
  readonly is: 'absent' | 'silent' | 'unread';
  readonly since: number;
  readonly at: number;
  readonly why: string;
}

const OF_CLUSTER = '/cluster/ceph/status';
const ofNode = (node: string) => `/nodes/${node}/ceph/status`;
/** Seconds between two searches for a Ceph where there was none. */
const SEARCH = 3600;

export const isStatus = (endpoint: string): boolean =>
  /^\/(cluster|nodes\/[^/]+)\/ceph\/status$/.test(pathOf(endpoint));

export const wants = (endpoint: string): boolean =>
  isStatus(endpoint) || /^\/(cluster\/(status|resources)|nodes\/[^/]+\/ceph\/osd)$/.test(endpoint);

/** Changes when the tree of disks is out of date. */
export const situation = ({ osds, checks }: Status): string =>
  [osds.up, osds.total, ...checks.map(({ code }) => code)].join();

export function asks(memory: CephMemory, scene: Scene): Ask[] {
  const { good, failed, tree } = memory;
  const { systems: every, health } = scene.world.limits.pace;
  if (!good) return memory.apiAt === undefined ? [] : search(memory, scene);
  if (failed[good.endpoint]) return witnesses(good, scene).map((endpoint) => ({ endpoint, every }));
  const disks = {
    endpoint: `/nodes/${good.node}/ceph/osd`,
    every: tree?.during === situation(good.status) ? health : every,
  };
  return [{ endpoint: good.endpoint, every }, ...(scene.world.nodes[good.node] ? [disks] : [])];
}

/** The node that Bascule talks to may be one without Ceph. */
function search({ failed, hasStorage }: CephMemory, { world }: Scene): Ask[] {
  const { systems, slow } = world.limits.pace;
  const said = failed[OF_CLUSTER]?.is;
  const others = said === 'absent' && hasStorage ? Object.entries(world.nodes).filter(([, { online }]) => online) : [];
  return [
    { endpoint: OF_CLUSTER, every: !said || said === 'silent' ? systems : SEARCH },
    ...others.map(([node]) => ({ endpoint: ofNode(node), every: slow })),
  ];
}

/** Who answered last, and three nodes that must know: monitors are named after theirs. */
function witnesses(good: NonNullable<CephMemory['good']>, { world: { nodes } }: Scene): string[] {
  const knowing = [...new Set([...good.status.monitors.names, good.node])]
    .filter((node) => nodes[node])
    .sort((a, b) => Number(nodes[b]!.online) - Number(nodes[a]!.online));
  return [...new Set([good.endpoint, OF_CLUSTER, ...knowing.slice(0, 3).map(ofNode)])];
}

export function see(memory: CephMemory, seen: Observation, scene: Scene): void {
  const { endpoint, status, data, at } = seen;
  if (isStatus(endpoint)) {
    const read = status === 200 ? readStatus(data) : undefined;
    if (read) seeStatus(memory, read, seen);
    else seeFailure(memory, seen, scene);
  } else if (status !== 200) return;
  else if (endpoint === '/cluster/status') memory.apiAt = at;
  else if (endpoint === '/cluster/resources') memory.hasStorage = Array.isArray(data) && data.some(isOnCeph);
  else {
    const disks = readDisks(data);
    if (disks && memory.good) memory.tree = { disks, during: situation(memory.good.status) };
  }
}

const isOnCeph = (row: { readonly plugintype?: unknown } | null): boolean =>
  row?.plugintype === 'rbd' || row?.plugintype === 'cephfs';

function seeStatus(memory: CephMemory, status: Status, { endpoint, via, at }: Observation): void {
  const { good, tree } = memory;
  const node = /^\/nodes\/([^/]+)/.exec(endpoint)?.[1] ?? via;
  const disks = tree?.during === situation(status) ? tree.disks : undefined;
  memory.good = { ...goodAfter(good, status, at, disks), endpoint, node };
  memory.failed = {};
}

function seeFailure(memory: CephMemory, seen: Observation, scene: Scene): void {
  const { endpoint, status, error, at } = seen;
  const { good, failed, apiAt = 0 } = memory;
  // What others say counts only while the one who answered last does not.
  if (endpoint !== (good?.endpoint ?? OF_CLUSTER) && !(good && failed[good.endpoint])) return;
  const is = failureIs(seen);
  const before = failed[endpoint];
  // While Proxmox cannot be reached either, no answer says nothing about Ceph.
  const goesOn = before?.is === is && (status === 500 || (apiAt > before.at && at - apiAt < 120));
  const unsaid = status === 200 ? 'its answer has a form that Bascule does not know' : 'no answer';
  const isProved = before?.is === is && before.at > before.since;
  failed[endpoint] = {
    is,
    since: goesOn || isProved ? before.since : at,
    at,
    why: error?.trim().slice(0, 200) || unsaid,
  };
  if (!good || !witnesses(good, scene).every((one) => failed[one]?.is === 'absent')) return;
  memory.good = undefined;
  memory.tree = undefined;
  memory.course = undefined;
}

function failureIs({ status, error = '' }: Observation): Failure['is'] {
  if (status === 500 && /not (installed|initialized)/.test(error)) return 'absent';
  return status === 0 || (status >= 500 && status !== 501) ? 'silent' : 'unread';
}
