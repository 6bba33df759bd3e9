import type { KubernetesPod } from '../../../../core/kubernetes.ts';
import { count } from '../../../../core/text/format.ts';
import type { Trouble } from '../system.ts';
import { type Failing, type KubernetesMemory, notReady, PATIENCE } from './memory.ts';
import { stuckVolumes } from './nodes.ts';

/** Every pod goes through these, for up to so many seconds. */
const STARTING = /^(Pending|ContainerCreating|PodInitializing)$/;
const START = 300;
/** Names that are safe in a line to paste. */
const PLAIN = /^([a-z0-9][a-z0-9-]*)\/([a-z0-9][a-z0-9.-]*)$/;

export const failingPods = ({ pods, failing }: KubernetesMemory): (Failing & { pod: KubernetesPod })[] =>
  (pods?.good?.facts.notable ?? []).flatMap((pod) => {
    const seen = failing[pod.name];
    if (!seen) return [];
    const hasLasted = seen.at - seen.since >= START;
    return hasLasted || seen.restarts > 1 || (pod.waits && !STARTING.test(pod.waits)) ? [{ ...seen, pod }] : [];
  });

/** One for each workload, however many pods it has. */
export function podTroubles(memory: KubernetesMemory): Trouble[] {
  const isOfNode = blamesNode(memory);
  // When the node is back, its pods have their time to start.
  for (const { pod, at } of failingPods(memory)) if (isOfNode(pod)) memory.failing[pod.name]!.excusedAt = at;
  return [...Map.groupBy(failingPods(memory), ({ pod }) => pod.workload)].map(([workload, all]) => {
    const own = all
      .filter(({ at, excusedAt }) => excusedAt === undefined || at - excusedAt >= PATIENCE)
      .sort((a, b) => b.at - b.since - (a.at - a.since));
    const { pod, since, at } = own[0] ?? all[0]!;
    const crashes = !pod.waits || pod.waits === 'CrashLoopBackOff';
    const [, namespace, name] = PLAIN.exec(pod.name) ?? [];
    const pods = count(all.length, 'pod');
    return {
      key: `kubernetes/pods/${workload}`,
      severity: 'warning',
      title: `Kubernetes pods FAIL: ${workload}`,
      means: [
        crashes
          ? `${pods} stopped again and again: ${count(pod.restarts, 'restart')}.`
          : `${pods} cannot start: ${pod.waits}.`,
        ...(pod.why ? [pod.why] : []),
      ],
      next: crashes ? 'read the log of its last run.' : 'read the events of the pod.',
      commands: name ? [`kubectl -n ${namespace} ${crashes ? 'logs --previous' : 'describe pod'} ${name}`] : [],
      subject: `pods of ${workload}`,
      over: `No Kubernetes pod of ${workload} fails any more`,
      since,
      seenAt: at,
      after: own.length > 0 ? PATIENCE : 'shown',
    };
  });
}

/** One dead node makes dozens of pods fail: those on it, those that wait for its volumes, and successors that find no room. */
function blamesNode(memory: KubernetesMemory): (pod: KubernetesPod) => boolean {
  const bad = notReady(memory);
  const names = new Set(bad.map(({ name }) => name));
  const stuck = new Set(stuckVolumes(memory).map(({ claim }) => claim));
  const last = Math.max(...bad.flatMap(({ since, cordoned }) => (cordoned ? [] : (since ?? []))));
  return ({ node, claims, created = 0 }) =>
    claims.some((claim) => stuck.has(claim)) ||
    (node === undefined ? created >= last && created < last + PATIENCE : names.has(node));
}
