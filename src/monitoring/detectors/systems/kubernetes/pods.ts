import { isServing, type KubernetesPod } from '../../../../core/kubernetes.ts';
import { count } from '../../../../core/text/format.ts';
import type { Trouble } from '../system.ts';
import { type Failing, type KubernetesMemory, notReady, PATIENCE, START } from './memory.ts';
import { stuckVolumes } from './nodes.ts';

/** Every pod goes through these. */
const STARTING = /^(Pending|ContainerCreating|PodInitializing)$/;
/** Names that are safe in a line to paste. */
const PLAIN = /^([a-z0-9][a-z0-9-]*)\/([a-z0-9][a-z0-9.-]*)$/;

export const failingPods = ({ pods, failing }: KubernetesMemory): (Failing & { pod: KubernetesPod })[] =>
  (pods?.good?.facts.notable ?? []).flatMap((pod) => {
    const seen = failing[pod.name];
    if (!seen) return [];
    const hasLasted = !isServing(pod) && seen.at - seen.since >= START;
    return hasLasted || seen.restarts > 1 || (pod.waits && !STARTING.test(pod.waits)) ? [{ ...seen, pod }] : [];
  });

/** One for each workload, however many pods it has. */
export function podTroubles(memory: KubernetesMemory): Trouble[] {
  const isOfNode = blamesNode(memory);
  const listed = memory.pods?.good?.facts.serving;
  const serving = listed && new Set(listed);
  // When the node is back, its pods have their time to start.
  for (const { pod, at } of failingPods(memory)) if (isOfNode(pod)) memory.failing[pod.name]!.excusedAt = at;
  return [...Map.groupBy(failingPods(memory), ({ pod }) => pod.workload)].map(([workload, all]) => {
    const own = all
      .filter(({ at, excusedAt }) => excusedAt === undefined || at - excusedAt >= PATIENCE)
      .sort((a, b) => b.at - b.since - (a.at - a.since));
    const { pod, since, at } = own[0] ?? all[0]!;
    const [, namespace, name] = PLAIN.exec(pod.name) ?? [];
    const { look, ...words } = wordsOf(own[0] ?? all[0]!, all.length, serving?.has(workload));
    return {
      key: `kubernetes/pods/${workload}`,
      ...words,
      commands: name ? [`kubectl -n ${namespace ?? 'default'} ${look} ${name}`] : [],
      subject: `pods of ${workload}`,
      over: `No Kubernetes pod of ${workload} fails any more`,
      since,
      seenAt: at,
      after: own.length > 0 ? PATIENCE : 'shown',
    };
  });
}

type Words = Pick<Trouble, 'severity' | 'title' | 'means' | 'next'> & { readonly look: string };

/** `hasOthers` says whether another pod of its workload is ready. */
function wordsOf({ pod, restarts }: Failing & { pod: KubernetesPod }, many: number, hasOthers?: boolean): Words {
  const { workload, waits, why } = pod;
  const pods = count(many, 'pod');
  const events = { next: 'read the events of the pod.', look: 'describe pod' };
  if (!waits && pod.isUnready && restarts <= 1)
    return {
      severity: hasOthers === false ? 'error' : 'warning',
      title: `Kubernetes pods NOT READY: ${workload}`,
      means: [
        `${pods} ${many === 1 ? 'runs, but is' : 'run, but are'} not ready, and ${many === 1 ? 'gets' : 'get'} no traffic.`,
        ...(hasOthers === undefined ? [] : [hasOthers ? 'Others of it are ready.' : 'None of its pods is ready.']),
      ],
      ...events,
    };
  const common = { severity: 'warning', title: `Kubernetes pods FAIL: ${workload}` } as const;
  const reason = why ? [why] : [];
  if (waits && waits !== 'CrashLoopBackOff')
    return { ...common, means: [`${pods} cannot start: ${waits}.`, ...reason], ...events };
  return {
    ...common,
    means: [`${pods} stopped again and again: ${count(pod.restarts, 'restart')}.`, ...reason],
    next: 'read the log of its last run.',
    look: 'logs --previous',
  };
}

/** Whether the last answer shows a pod of it that is well. */
export function isServed({ pods }: KubernetesMemory, workload: string): boolean {
  const { serving = [], notable = [] } = pods?.good?.facts ?? {};
  return serving.includes(workload) || notable.some((pod) => pod.workload === workload && isServing(pod));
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
