import { someOf } from '../../../guest-names.ts';
import { isIgnored } from '../../detector.ts';
import type { Judged, Scene, System } from '../../system.ts';
import { type CephJudged, judgeCeph } from '../judge.ts';
import type { Place } from '../place.ts';
import { silence } from '../troubles.ts';
import {
  asks,
  type Cluster,
  clusterOf,
  type ExternalMemory,
  isFresh,
  see,
  type View,
  wants,
  witnesses,
} from './memory.ts';

/** Every Ceph that storages use and Proxmox does not run, as a node reads it with the key of such a storage. */
export const externalCephSystem: System<ExternalMemory> = {
  system: 'ceph',
  title: 'External Ceph',
  kinds: { bad: 'ceph-health', ok: 'ceph-ok' },
  blank: { onCeph: [], configured: [], storages: [], clusters: {}, unasked: {} },
  frozen: true,
  asks,
  wants,
  see,
  judge,
};

const placeOf = (storage: string): Place => ({
  key: `ceph/external/${storage}`,
  name: `External Ceph “${storage}”`,
  isExternal: true,
});

function judge(memory: ExternalMemory, scene: Scene): Judged | undefined {
  const known = Object.entries(memory.clusters)
    .filter(([, { good }]) => good?.status.id === undefined || good.status.id !== memory.ownId)
    .map(([called, cluster]) => ({ called, ...judgeCluster(placeOf(called), cluster, memory, scene) }));
  const unread = memory.storages
    .filter(({ id }) => !clusterOf(memory, id))
    .map((storage) => ({
      called: storage.id,
      ...neverRead(whyUnasked(witnesses(storage, memory, scene), memory, scene), scene),
    }));
  const all = [...known, ...unread].filter(({ called }) => !isIgnored(placeOf(called).key, scene));
  if (all.length === 0) return undefined;
  const ofEach = (pick: (one: CephJudged) => readonly string[] | undefined) =>
    all.flatMap((one) => (pick(one) ?? []).map((line) => (all.length > 1 ? `${one.called}: ${line}` : line)));
  const worst =
    all.find(({ troubles }) => troubles.some(({ severity }) => severity === 'critical')) ??
    all.find(({ troubles }) => troubles.length > 0) ??
    all.find(({ state }) => state === 'unknown') ??
    all[0]!;
  return {
    state: worst.state,
    seenAt: Math.min(...all.map(({ seenAt }) => seenAt)),
    troubles: all.flatMap(({ troubles }) => troubles),
    isWell: (key) => all.some(({ called, isWell }) => `${key}/`.startsWith(`${placeOf(called).key}/`) && isWell?.(key)),
    ended: Object.assign({}, ...all.map(({ ended }) => ended)),
    unknown: ofEach(({ unknown }) => unknown),
    lines: ofEach(({ lines }) => lines),
    advice: all.flatMap(({ advice = [] }) => advice),
    recovery: [...new Set(all.flatMap(({ recovery = [] }) => recovery))],
  };
}

const neverRead = (why: string, { at }: Scene): CephJudged => ({
  state: 'unknown',
  seenAt: at,
  troubles: [],
  isWell: () => false,
  unknown: [`State of Ceph: ${why}`],
});

function judgeCluster(place: Place, cluster: Cluster, memory: ExternalMemory, scene: Scene): CephJudged {
  const { good, silent, storages, course } = cluster;
  const newest = Math.max(...Object.values(cluster.views).map(({ at }) => at));
  const views = Object.entries(cluster.views).filter(([, view]) => isFresh(view, newest, scene));
  const unheard = views.filter(([, { state }]) => state === 'silent').map(([node]) => node);
  const why = whyNoStatus(views, memory, scene);
  const troubles = silent ? silence(place, { ...silent, why: `no answer to ${someOf(unheard, 3)}` }) : [];
  const judged = good
    ? judgeCeph({ place, good, tree: [] }, why ? { why, silent: troubles } : undefined, course, scene)
    : { ...neverRead(why ?? 'not read yet', scene), troubles, ...(troubles[0] && { state: troubles[0].state }) };
  const used = `Storages on it: ${someOf(storages, 6)}.`;
  const where = `${used} Type commands on a machine of that Ceph.`;
  const isCutOff = unheard.length > 0 && why === undefined;
  return {
    ...judged,
    troubles: judged.troubles.map((trouble) => ({ ...trouble, means: [...trouble.means, where] })),
    lines: [...(judged.troubles.length > 0 ? [] : [used]), ...(judged.lines ?? [])],
    unknown: [
      ...(judged.unknown ?? []),
      ...(isCutOff ? [`Whether ${someOf(unheard, 3)} can use it: only other nodes get an answer`] : []),
    ],
  };
}

/** Undefined: the newest answers hold a status. */
function whyNoStatus(views: readonly [string, View][], memory: ExternalMemory, scene: Scene): string | undefined {
  const answering = views.filter(([node]) => !memory.unasked[node]).sort(([, a], [, b]) => b.at - a.at);
  if (answering.some(([, { state }]) => state === 'ok')) return undefined;
  if (!answering[0])
    return whyUnasked(
      views.map(([node]) => node),
      memory,
      scene,
    );
  const [node, { state, why, user = 'admin' }] = answering[0];
  if (state === 'silent') return `${node} gets no answer from its monitors`;
  if (state === 'rejected') return `it rejects the key of client.${user}. Give the storage a valid key`;
  if (state === 'denied')
    return `the key of client.${user} may not read it. On that Ceph, add mon 'allow r' to its rights with ceph auth caps`;
  return `${node}: ${why ?? 'it could not be read'}`;
}

function whyUnasked(nodes: readonly string[], { unasked }: ExternalMemory, { world }: Scene): string {
  if (nodes.length === 0 && world.limits.withAgent.length === 0) return 'reading it needs SSH access to a node';
  if (nodes.length === 0) return 'no node that has its storage can be asked over SSH';
  const node = nodes.find((one) => unasked[one]);
  return node ? `${node}: ${unasked[node]!.why}` : 'not read yet';
}
