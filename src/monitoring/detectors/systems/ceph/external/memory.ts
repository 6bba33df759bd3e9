import { z } from 'zod';
import type { Observation } from '../../../../../core/news.ts';
import { maybe } from '../../../../../core/pve/answers/fields.ts';
import { StorageConfigRow } from '../../../../../core/pve/answers/storage.ts';
import { name, pathOf, rows, text } from '../../../read.ts';
import { storageRows } from '../../../resources.ts';
import { ANSWERED, nodeEndpoint, nodeQuestion } from '../../readings.ts';
import type { Ask, Scene } from '../../system.ts';
import { readStatus } from '../answers.ts';
import { isStatus } from '../memory.ts';
import { type Course, type Good, goodAfter } from '../state.ts';

/** Which storages are on a Ceph that Proxmox does not run, which nodes to ask about it, and what they said. */

export interface ExternalMemory {
  /** The ids of all storages on any Ceph, as the list of resources has them. */
  onCeph: string[];
  /** The same by the config of the storages, when that was last read. */
  configured: string[];
  /** Those with monitors of their own. `nodes`: only these have it. */
  storages: { readonly id: string; readonly nodes?: string[] | undefined }[];
  /** Of the Ceph that Proxmox runs: a storage may name its monitors too. */
  ownId?: string | undefined;
  /** By the storage that it was first found by. */
  readonly clusters: Record<string, Cluster>;
  /** By node, why its program gave no answer at all. */
  readonly unasked: Record<string, { readonly isRefused: boolean; readonly why: string }>;
}

export interface Cluster {
  storages: string[];
  /** By node, its last answer. */
  readonly views: Record<string, View>;
  good?: Good;
  /** From when to when no node got an answer. */
  silent?: { readonly since: number; readonly at: number };
  readonly course: Course;
}

/** denied: the key may not read the status. rejected: Ceph does not know the key. */
const STATES = ['ok', 'silent', 'denied', 'rejected', 'failed'] as const;

export interface View {
  readonly at: number;
  readonly state: (typeof STATES)[number];
  readonly why?: string | undefined;
  /** Whose key was tried. */
  readonly user?: string | undefined;
}

export const CEPH_QUESTION = 'ceph';
export const STORAGES = '/storage';
const RESOURCES = '/cluster/resources';
/** So many nodes are tried for one storage, each only while those before it get no status. */
const WITNESSES = 3;

/** Of adapters/ssh/agent/parts/53-cephstatus.pl: one for each list of monitors. */
export const cephAnswer = z.array(
  z.object({
    storages: z.array(name).min(1),
    state: z.enum(STATES),
    why: maybe(text),
    user: maybe(text),
    status: z.unknown().optional(),
  }),
);

export const wants = (endpoint: string): boolean =>
  nodeQuestion(endpoint)?.question === CEPH_QUESTION ||
  [STORAGES, RESOURCES].includes(pathOf(endpoint)) ||
  isStatus(endpoint);

export const clusterOf = ({ clusters }: ExternalMemory, storage: string): Cluster | undefined =>
  Object.values(clusters).find(({ storages }) => storages.includes(storage));

export function asks(memory: ExternalMemory, scene: Scene): Ask[] {
  const { systems, health } = scene.world.limits.pace;
  if (memory.onCeph.length + memory.storages.length === 0) return [];
  const nodes = new Set(memory.storages.flatMap((storage) => witnesses(storage, memory, scene)));
  return [
    { endpoint: STORAGES, every: memory.onCeph.join() === memory.configured.join() ? health : systems },
    ...[...nodes].map((node) => ({
      endpoint: nodeEndpoint(node, CEPH_QUESTION),
      every: memory.unasked[node]?.isRefused ? health : systems,
    })),
  ];
}

export function witnesses(
  storage: ExternalMemory['storages'][number],
  memory: ExternalMemory,
  { world }: Scene,
): string[] {
  const { nodes, limits } = world;
  const views = clusterOf(memory, storage.id)?.views ?? {};
  const asked: string[] = [];
  for (const node of limits.withAgent) {
    if (!nodes[node]?.online || storage.nodes?.includes(node) === false) continue;
    asked.push(node);
    // All nodes have the same key, so another one would be turned away too.
    const isInVain = memory.unasked[node] || views[node]?.state === 'silent' || views[node]?.state === 'failed';
    if (!isInVain || asked.length === WITNESSES) break;
  }
  return asked;
}

export function see(memory: ExternalMemory, seen: Observation, scene: Scene): void {
  const { endpoint, status, data } = seen;
  const node = nodeQuestion(endpoint)?.node;
  if (node) seeNode(memory, node, seen, scene);
  else if (status !== 200) return;
  else if (isStatus(endpoint)) memory.ownId = readStatus(data)?.id ?? memory.ownId;
  else if (pathOf(endpoint) === RESOURCES) seeResources(memory, data);
  else if (Array.isArray(data) && !endpoint.includes('type=')) seeConfig(memory, data);
}

function seeResources(memory: ExternalMemory, data: unknown): void {
  const all = storageRows(data);
  const onCeph = all.filter(({ plugintype }) => plugintype === 'rbd' || plugintype === 'cephfs');
  if (all.length > 0) memory.onCeph = [...new Set(onCeph.map(({ storage }) => storage))].sort();
}

const enabledOnCeph = (data: unknown) =>
  rows(StorageConfigRow, data).filter(({ type, disable }) => (type === 'rbd' || type === 'cephfs') && !disable);

/** Those in the config of the storages that have monitors of their own. */
export const externalStorages = (data: unknown): ExternalMemory['storages'] =>
  enabledOnCeph(data)
    .filter(({ monhost }) => monhost)
    .map(({ storage, nodes }) => ({ id: storage, nodes: nodes?.split(',') }));

function seeConfig(memory: ExternalMemory, data: unknown): void {
  const external = externalStorages(data);
  const gone = memory.storages.filter(({ id }) => !external.some((one) => one.id === id)).map(({ id }) => id);
  memory.configured = enabledOnCeph(data)
    .map(({ storage }) => storage)
    .sort();
  memory.storages = external;
  for (const [called, cluster] of Object.entries(memory.clusters)) {
    cluster.storages = cluster.storages.filter((id) => !gone.includes(id));
    if (cluster.storages.length === 0) delete memory.clusters[called];
  }
}

function seeNode(memory: ExternalMemory, node: string, { status, data, error, at }: Observation, scene: Scene): void {
  const said = status === ANSWERED.absent ? [] : cephAnswer.safeParse(data).data;
  if (!said) {
    const why = error?.slice(0, 200) ?? 'its answer has a form that Bascule does not know';
    memory.unasked[node] = { isRefused: status === ANSWERED.refused, why };
    return;
  }
  delete memory.unasked[node];
  const told = new Set<Cluster>();
  // Of two lists of monitors that lead to one Ceph, the one that answers counts.
  for (const one of said.toSorted((a, b) => Number(b.state === 'ok') - Number(a.state === 'ok'))) {
    const read = one.state === 'ok' ? readStatus(one.status) : undefined;
    const cluster = clusterFor(memory, one.storages, read?.id);
    if (told.has(cluster)) continue;
    told.add(cluster);
    const isUnread = one.state === 'ok' && !read;
    const view = isUnread
      ? ({ state: 'failed', why: 'its status has a form that Bascule does not know' } as const)
      : one;
    cluster.views[node] = { at, state: view.state, why: view.why, user: one.user };
    if (read) cluster.good = goodAfter(cluster.good, read, at);
    noteSilence(cluster, cluster.views[node], scene);
  }
  for (const [called, cluster] of Object.entries(memory.clusters)) {
    if (told.has(cluster) || !cluster.views[node]) continue;
    delete cluster.views[node];
    if (!Object.values(cluster.views).some((view) => isFresh(view, at, scene))) delete memory.clusters[called];
  }
}

/** Storages that turn out to be on one Ceph become one cluster. */
function clusterFor(memory: ExternalMemory, storages: readonly string[], id: string | undefined): Cluster {
  const same = Object.entries(memory.clusters).filter(
    ([, one]) => one.storages.some((storage) => storages.includes(storage)) || (id && one.good?.status.id === id),
  );
  const [called, cluster] = same[0] ?? [storages[0]!, { storages: [], views: {}, course: {} }];
  for (const [other] of same.slice(1)) delete memory.clusters[other];
  cluster.storages = [...new Set([...same.flatMap(([, one]) => one.storages), ...storages])].sort();
  memory.clusters[called] = cluster;
  return cluster;
}

/** A node that is no longer asked keeps its last answer, which then says nothing. */
export const isFresh = (view: View, at: number, { world }: Scene): boolean =>
  at - view.at < 2.5 * world.limits.pace.systems;

/** One node that gets no answer while another does has a trouble of its own, which Proxmox tells as a storage that is away. */
function noteSilence(cluster: Cluster, { state, at }: View, scene: Scene): void {
  const isHeard = Object.values(cluster.views).some((view) => view.state === 'ok' && isFresh(view, at, scene));
  if (state === 'silent' && !isHeard) cluster.silent = { since: cluster.silent?.since ?? at, at };
  else if (state !== 'silent' && state !== 'failed') delete cluster.silent;
}
