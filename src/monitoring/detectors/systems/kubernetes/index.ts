import { KUBERNETES_TOPICS, kubernetesEndpoint, kubernetesTopic } from '../../../../core/kubernetes.ts';
import { count, sentence, span } from '../../../../core/text/format.ts';
import { someOf } from '../../guest-names.ts';
import type { Judged, System } from '../system.ts';
import { controlTroubles } from './control-plane.ts';
import { isWell, unprovenEnds } from './ends.ts';
import { type KubernetesMemory, notReady, remember } from './memory.ts';
import { nodeTroubles, pressureTroubles, volumeTroubles } from './nodes.ts';
import { failingPods, podTroubles } from './pods.ts';

export const kubernetesSystem: System<KubernetesMemory> = {
  system: 'kubernetes',
  title: 'Kubernetes',
  kinds: { bad: 'kubernetes-trouble', ok: 'kubernetes-ok' },
  blank: { failing: {}, keys: [] },
  asks(memory, { world: { limits } }) {
    if (!limits.systems.hasKubernetes) return [];
    return KUBERNETES_TOPICS.filter((topic) => topic !== 'volumes' || notReady(memory).length > 0).map((topic) => {
      const isSlow = topic === 'snapshots' || (topic !== 'pods' && memory[topic]?.failed?.status === 403);
      return { endpoint: kubernetesEndpoint(topic), every: isSlow ? limits.pace.health : limits.pace.systems };
    });
  },
  wants: (endpoint) => kubernetesTopic(endpoint) !== undefined,
  see: remember,
  judge(memory, scene) {
    if (scene.world.limits.systems.hasKubernetes === false)
      for (const part of [...KUBERNETES_TOPICS, 'certificate'] as const) delete memory[part];
    if (notReady(memory).length === 0) delete memory.volumes;
    const times = [memory.health, memory.nodes, memory.pods].flatMap((one) => (one?.good ?? one?.failed)?.at ?? []);
    if (times.length === 0) return undefined;
    const troubles = [
      ...controlTroubles(memory, scene),
      ...volumeTroubles(memory, scene),
      ...nodeTroubles(memory, scene),
      ...pressureTroubles(memory),
      ...podTroubles(memory),
    ];
    const ended = unprovenEnds(memory);
    memory.keys = troubles.map(({ key }) => key);
    return {
      state: stateOf(memory),
      seenAt: memory.pods?.good?.at ?? Math.min(...times),
      troubles,
      ended,
      isWell: (key) => isWell(memory, key),
      unknown: unknownOf(memory),
      lines: linesOf(memory, scene.at),
      table: tableOf(memory),
      recovery: [
        'Kubernetes needs more than half of its etcd members. Start its storage, then the control plane, then the other nodes.',
        'Restore etcd from one snapshot, not from backups of its guests that were taken at different times.',
      ],
    };
  },
};

function stateOf(memory: KubernetesMemory): string {
  const { health, nodes, pods, keys } = memory;
  if (!health?.failed && keys.includes('kubernetes/api')) return 'API NOT READY';
  if (!pods?.good || pods.failed) return 'UNKNOWN, cannot be read';
  const all = nodes?.good?.facts.length ?? 0;
  const bad = notReady(memory).filter(({ cordoned }) => !cordoned).length;
  if (bad > 0) return `${bad} of ${count(all, 'node')} NOT READY`;
  if (keys.some((key) => key.startsWith('kubernetes/volumes/'))) return 'volumes STUCK';
  const failing = failingPods(memory).length;
  if (failing > 0) return `${count(failing, 'pod')} FAILING`;
  if (keys.some((key) => key.startsWith('kubernetes/pressure/'))) return 'a node under PRESSURE';
  if (keys.includes('kubernetes/certificate')) return 'certificate EXPIRES';
  if (keys.includes('kubernetes/snapshot')) return 'etcd snapshot TOO OLD';
  const running = count(pods.good.facts.total, 'pod');
  return nodes?.good && !nodes.failed ? `OK, ${count(all, 'node')}, ${running}` : `${running} OK, nodes unknown`;
}

function unknownOf(memory: KubernetesMemory): string[] {
  const byReason = Map.groupBy(KUBERNETES_TOPICS, (topic) => {
    const failed = memory[topic]?.failed;
    return failed?.status === 403 ? 'the token has no right to read this' : failed?.why;
  });
  return [...byReason].flatMap(([why, topics]) => (why ? [`${sentence(topics.join(', '))}: ${why}`] : []));
}

function linesOf({ pods, certificate, snapshots }: KubernetesMemory, at: number): string[] {
  const only = pods?.good?.facts.namespaces;
  const { newest, by } = snapshots?.good?.facts ?? {};
  const last = newest === undefined ? 'none found' : `${span(Math.max(0, at - newest))} ago, by ${by ?? 'etcd'}`;
  return [
    ...(only ? [`Only pods in ${someOf(only, 5)} are monitored.`] : []),
    ...(certificate && certificate.ends > at ? [`API certificate: ${span(certificate.ends - at)} left.`] : []),
    ...(snapshots?.good ? [`Last etcd snapshot: ${last}.`] : []),
  ];
}

function tableOf({ nodes, pods }: KubernetesMemory): Judged['table'] {
  if (!nodes?.good?.facts.length) return undefined;
  const counts = new Map(pods?.good?.facts.perNode);
  const rows = nodes.good.facts
    .toSorted((a, b) => Number(a.ready === 'True') - Number(b.ready === 'True'))
    .map(({ name, ready, cordoned }) => [
      name,
      `${ready === 'True' ? 'ready' : 'NOT READY'}${cordoned ? ', cordoned' : ''}`,
      pods?.good ? String(counts.get(name) ?? 0) : '?',
    ]);
  return { columns: ['Node', 'State', 'Pods'], rows };
}
