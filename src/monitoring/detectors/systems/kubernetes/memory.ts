import {
  isServing,
  type KubernetesFacts,
  type KubernetesPod,
  type KubernetesTopic,
  kubernetesFacts,
  kubernetesTopic,
} from '../../../../core/kubernetes.ts';
import type { Observation } from '../../../../core/news.ts';
import { nextReading, type Reading } from '../readings.ts';

/** Seconds. Kubernetes mends much by itself: its own alert rules wait as long. */
export const PATIENCE = 900;
/** Seconds that any pod may take to start. */
export const START = 300;

export type KubernetesMemory = { [T in KubernetesTopic]?: Reading<KubernetesFacts[T]> } & {
  /** By pod. */
  failing: Record<string, Failing>;
  /** The first end that was shown lately: behind one address each server has its own. */
  certificate?: { readonly ends: number; readonly at: number };
  /** Of the troubles when it was last judged. */
  keys: string[];
};

export interface Failing {
  readonly since: number;
  /** When it last waited, was not ready, or had restarted. */
  readonly at: number;
  readonly restarts: number;
  /** When a node that was not ready last explained it. */
  excusedAt?: number;
}

export function remember(memory: KubernetesMemory, seen: Observation): void {
  const topic = kubernetesTopic(seen.endpoint)!;
  const before = memory.pods?.good?.facts;
  const reading = nextReading<unknown>(memory[topic], kubernetesFacts[topic], seen);
  Object.assign(memory, { [topic]: reading });
  if (reading.failed) return;
  if (topic === 'pods') followPods(memory, before, seen.at);
  if (topic === 'health') followCertificate(memory, seen.at);
}

/** A container in a crash loop runs between its crashes, so that only its count tells. */
function followPods(memory: KubernetesMemory, before: KubernetesFacts['pods'] | undefined, at: number): void {
  const counts = new Map(before?.notable.map(({ name, restarts }) => [name, restarts]));
  const staying = memory.pods!.good!.facts.notable.filter(({ isLeaving }) => !isLeaving);
  const inherited = replacedPods(memory, before?.notable ?? [], staying);
  const failing = new Map<string, Failing>();
  for (const pod of staying) {
    const { name, workload, restarts } = pod;
    const isDown = !isServing(pod);
    const last = memory.failing[name];
    const known = last && (isDown || at - last.at < PATIENCE) ? last : undefined;
    const more = before ? Math.max(0, restarts - (counts.get(name) ?? 0)) : 0;
    const since = known?.since ?? (isDown ? inherited.get(workload) : undefined) ?? at;
    if (isDown || more > 0) failing.set(name, { ...known, since, at, restarts: (known?.restarts ?? 0) + more });
    else if (known?.restarts) failing.set(name, known);
  }
  memory.failing = Object.fromEntries(failing);
}

/** By workload, since when a pod had failed that is gone now. Deleting it mends nothing until its successor is ready. */
function replacedPods({ failing }: KubernetesMemory, before: readonly KubernetesPod[], now: readonly KubernetesPod[]) {
  const names = new Set(now.map(({ name }) => name));
  const gone = before.flatMap(({ name, workload }) => {
    const seen = failing[name];
    const hadLasted = seen && seen.excusedAt === undefined && seen.at - seen.since >= START;
    return hadLasted && !names.has(name) ? [[workload, seen.since] as const] : [];
  });
  return new Map(gone);
}

function followCertificate(memory: KubernetesMemory, at: number): void {
  const ends = memory.health!.good!.facts.certificateEnds;
  const known = memory.certificate;
  if (ends !== undefined && (!known || ends <= known.ends || at - known.at >= PATIENCE))
    memory.certificate = { ends, at };
}

export const notReady = ({ nodes }: KubernetesMemory) =>
  nodes?.good?.facts.filter(({ ready }) => ready !== 'True') ?? [];
