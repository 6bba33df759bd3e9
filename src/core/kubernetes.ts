import { z } from 'zod';
import type { Observation } from './news.ts';

/** All that leaves the adapter of a Kubernetes cluster: pods carry passwords in their settings. Times: epoch seconds. */

const node = z.object({
  name: z.string(),
  /** Unknown: its kubelet is silent. */
  ready: z.enum(['True', 'False', 'Unknown']),
  since: z.number().optional(),
  why: z.string().optional(),
  cordoned: z.boolean(),
  /** Its other conditions that hold, such as `DiskPressure`: it may be ready all the same. */
  pressures: z.array(z.string()).optional(),
});

const pod = z.object({
  /** With its namespace, as `workload` and `claims` are: `shop/web-0`. */
  name: z.string(),
  /** Its Deployment or the like, else itself. */
  workload: z.string(),
  node: z.string().optional(),
  created: z.number().optional(),
  isLeaving: z.boolean(),
  /** Why it does not run: `ImagePullBackOff`, `Unschedulable`. */
  waits: z.string().optional(),
  why: z.string().optional(),
  /** It runs, and is meant to serve, but gets no traffic. */
  isUnready: z.boolean().optional(),
  restarts: z.number(),
  claims: z.array(z.string()),
});

export const kubernetesFacts = {
  health: z.object({ failing: z.array(z.string()), certificateEnds: z.number().optional() }),
  nodes: z.array(node),
  pods: z.object({
    /** None: all. */
    namespaces: z.array(z.string()).optional(),
    total: z.number(),
    perNode: z.array(z.tuple([z.string(), z.number()])),
    /** Those that wait, are not ready, leave, or have ever restarted. */
    notable: z.array(pod),
    /** Workloads with a pod that is well. Earlier versions did not keep them. */
    serving: z.array(z.string()).optional(),
  }),
  /** Attached ones that only one node can have. */
  volumes: z.array(z.object({ claim: z.string(), node: z.string() })),
  /** Of etcd. No `by`: nothing was found that takes any. */
  snapshots: z.object({ by: z.string().optional(), newest: z.number().optional() }),
};

export type KubernetesTopic = keyof typeof kubernetesFacts;
export type KubernetesFacts = { [T in KubernetesTopic]: z.output<(typeof kubernetesFacts)[T]> };
export type KubernetesNode = z.output<typeof node>;
export type KubernetesPod = z.output<typeof pod>;

/** As far as one look shows: a pod in a crash loop runs between its crashes. */
export const isServing = ({ waits, isUnready, isLeaving }: KubernetesPod): boolean =>
  !waits && !isUnready && !isLeaving;

export const KUBERNETES_TOPICS = Object.keys(kubernetesFacts) as KubernetesTopic[];

export const kubernetesEndpoint = (topic: KubernetesTopic): string => `kubernetes:${topic}`;

export const kubernetesTopic = (endpoint: string): KubernetesTopic | undefined =>
  KUBERNETES_TOPICS.find((topic) => endpoint === kubernetesEndpoint(topic));

/** One Kubernetes cluster, to be looked at only. */
export interface KubernetesConnection {
  /** All of it or an error, never a part. */
  read(topic: KubernetesTopic): Promise<Pick<Observation, 'status' | 'data' | 'error'>>;
  close(): Promise<void>;
}
