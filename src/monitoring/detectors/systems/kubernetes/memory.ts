import {
  type KubernetesFacts,
  type KubernetesTopic,
  kubernetesFacts,
  kubernetesTopic,
} from '../../../../core/kubernetes.ts';
import type { Observation } from '../../../../core/news.ts';
import { nextReading, type Reading } from '../readings.ts';

/** Seconds. Kubernetes mends much by itself: its own alert rules wait as long. */
export const PATIENCE = 900;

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
  /** When it last waited or had restarted. */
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
  const failing = new Map<string, Failing>();
  for (const { name, waits, restarts, isLeaving } of memory.pods!.good!.facts.notable) {
    if (isLeaving) continue;
    const last = memory.failing[name];
    const known = last && (waits || at - last.at < PATIENCE) ? last : undefined;
    const more = before ? Math.max(0, restarts - (counts.get(name) ?? 0)) : 0;
    if (waits || more > 0)
      failing.set(name, { ...known, since: known?.since ?? at, at, restarts: (known?.restarts ?? 0) + more });
    else if (known?.restarts) failing.set(name, known);
  }
  memory.failing = Object.fromEntries(failing);
}

function followCertificate(memory: KubernetesMemory, at: number): void {
  const ends = memory.health!.good!.facts.certificateEnds;
  const known = memory.certificate;
  if (ends !== undefined && (!known || ends <= known.ends || at - known.at >= PATIENCE))
    memory.certificate = { ends, at };
}

export const notReady = ({ nodes }: KubernetesMemory) =>
  nodes?.good?.facts.filter(({ ready }) => ready !== 'True') ?? [];
