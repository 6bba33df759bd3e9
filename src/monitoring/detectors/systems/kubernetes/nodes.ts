import type { DetectorWorld } from '../../../../core/news.ts';
import { count } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import type { Scene, Trouble } from '../system.ts';
import { type KubernetesMemory, notReady, PATIENCE } from './memory.ts';

function guestFinder(world: DetectorWorld) {
  const guests = Map.groupBy(Object.values(world.guests), ({ name }) => name);
  return (name: string) => guests.get(name) ?? guests.get(name.split('.')[0]) ?? [];
}

/** The Proxmox nodes that are away, and that this node is or runs on: another alert may say that they must stay off. */
function awayBelow(
  name: string,
  guests: readonly { node: string }[],
  world: DetectorWorld,
): Pick<Trouble, 'nodes' | 'isWider'> {
  const below = new Set([name.split('.')[0]!, ...guests.map(({ node }) => node)]);
  const nodes = [...below].filter((node) => world.nodes[node]?.online === false);
  return nodes.length > 0 ? { nodes, isWider: true } : {};
}

export function nodeTroubles(memory: KubernetesMemory, { world }: Scene): Trouble[] {
  const bad = notReady(memory).filter(({ cordoned }) => !cordoned);
  if (bad.length === 0) return [];
  const pods = new Map(memory.pods?.good?.facts.perNode);
  const guestsOf = guestFinder(world);
  const isOnDeadNode = (name: string) =>
    guestsOf(name).length > 0 && guestsOf(name).every(({ node }) => world.nodes[node]?.online === false);
  return bad.map(({ name, ready, since, why }) => ({
    key: `kubernetes/node/${name}`,
    severity: 'warning',
    title: `Kubernetes node NOT READY: ${name}`,
    means: [
      ready === 'Unknown' ? 'It does not report to Kubernetes. It may still run.' : (why ?? 'It takes no new pods.'),
      ...(pods.has(name) ? [`${count(pods.get(name)!, 'pod')} on it may not be reachable.`] : []),
    ],
    guests: { says: 'Guest of that name', all: guestsOf(name) },
    next: `check that ${name} runs, then its kubelet.`,
    subject: `Kubernetes node ${name}`,
    over: `Kubernetes node ${name} is ready again`,
    since,
    seenAt: memory.nodes!.good!.at,
    after: PATIENCE,
    ...awayBelow(name, guestsOf(name), world),
    ...(isOnDeadNode(name) && { excusedFor: Number.POSITIVE_INFINITY }),
  }));
}

const LACKS: Readonly<Record<string, string>> = {
  DiskPressure: 'disk space',
  MemoryPressure: 'memory',
  PIDPressure: 'process ids',
  NetworkUnavailable: 'its network',
};

/** A node is called ready also while it evicts its pods. */
export function pressureTroubles({ nodes }: KubernetesMemory): Trouble[] {
  return (nodes?.good?.facts ?? []).flatMap(({ name, ready, pressures = [] }): Trouble[] => {
    if (pressures.length === 0) return [];
    const lacks = pressures.map((pressure) => LACKS[pressure] ?? pressure).join(' and ');
    return [
      {
        key: `kubernetes/pressure/${name}`,
        severity: 'warning',
        title: `Kubernetes node ${name} LACKS ${lacks}`,
        means: [`It reports ${pressures.join(', ')}. New pods avoid it, and those on it may be evicted or fail.`],
        next: `check ${lacks} on ${name}.`,
        parts: pressures,
        subject: `resources of Kubernetes node ${name}`,
        over: `Kubernetes node ${name} lacks nothing any more`,
        seenAt: nodes!.good!.at,
        after: ready === 'True' ? PATIENCE : 'shown',
      },
    ];
  });
}

/** Those that a pod needs: it waits elsewhere, or cannot end on that node, as one of a StatefulSet must before its successor starts. */
export function stuckVolumes(memory: KubernetesMemory): { claim: string; node: string }[] {
  const bad = new Set(notReady(memory).map(({ name }) => name));
  const uses = memory.pods?.good?.facts.notable.flatMap((pod) => pod.claims.map((claim) => ({ claim, pod }))) ?? [];
  const users = Map.groupBy(uses, ({ claim }) => claim);
  return (memory.volumes?.good?.facts ?? []).filter(
    ({ claim, node }) =>
      bad.has(node) && users.get(claim)?.some(({ pod }) => (pod.node === node ? pod.isLeaving : pod.waits)),
  );
}

/** Seconds. Kubernetes itself detaches by force after 6 minutes, where it may. */
const DETACHED = 600;

export const volumeTroubles = (memory: KubernetesMemory, { world }: Scene): Trouble[] =>
  [...Map.groupBy(stuckVolumes(memory), ({ node }) => node)].map(([node, stuck]) => {
    const claims = stuck.map(({ claim }) => claim);
    return {
      key: `kubernetes/volumes/${node}`,
      severity: 'critical',
      title: `Kubernetes volumes STUCK on ${node}`,
      means: [
        `${node} is not ready, and no other node can use ${someOf(claims, 3)}.`,
        `Do not force them off while ${node} may still run: that damages their data.`,
      ],
      next: `bring ${node} back.`,
      ...awayBelow(node, guestFinder(world)(node), world),
      parts: claims.toSorted(),
      subject: `volumes on ${node}`,
      over: `No Kubernetes volume is stuck on ${node} any more`,
      seenAt: Math.min(memory.volumes!.good!.at, memory.pods!.good!.at, memory.nodes!.good!.at),
      after: DETACHED,
      nature: 'data',
    };
  });
