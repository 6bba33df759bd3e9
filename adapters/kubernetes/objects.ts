import { z } from 'zod';
import type { KubernetesNode, KubernetesPod } from '../../src/core/kubernetes.ts';

/** The few fields that are read of each kind of object. */

const name = z.string().min(1).max(253);
const time = z.iso
  .datetime({ offset: true })
  .nullish()
  .transform((said) => (said ? Date.parse(said) / 1000 : undefined));
const words = z
  .string()
  .transform((said) => said.slice(0, 200))
  .optional();
const conditions = z
  .array(z.object({ type: z.string(), status: z.string(), reason: words, message: words, lastTransitionTime: time }))
  .default([]);

const PRESSURES = /^(MemoryPressure|DiskPressure|PIDPressure|NetworkUnavailable)$/;

export const node = z
  .object({
    metadata: z.object({ name }),
    spec: z.object({ unschedulable: z.boolean().default(false) }),
    status: z.object({ conditions }),
  })
  .transform(({ metadata, spec, status }): KubernetesNode => {
    const said = status.conditions.find(({ type }) => type === 'Ready');
    const ready = said?.status === 'True' || said?.status === 'False' ? said.status : 'Unknown';
    const trouble = ready === 'True' ? {} : { since: said?.lastTransitionTime, why: said?.message };
    const pressures = status.conditions
      .filter((one) => PRESSURES.test(one.type) && one.status === 'True')
      .map(({ type }) => type);
    return {
      name: metadata.name,
      ready,
      cordoned: spec.unschedulable,
      ...trouble,
      ...(pressures.length > 0 && { pressures }),
    };
  });

/** Not its message: that can be the end of the container's log. */
const terminated = z.object({ reason: words, exitCode: z.number() }).optional();
const containers = z
  .array(
    z.object({
      ready: z.boolean().optional(),
      restartCount: z.number(),
      state: z.object({ waiting: z.object({ reason: words }).optional() }).optional(),
      lastState: z.object({ terminated }).optional(),
    }),
  )
  .default([]);

const wholePod = z.object({
  metadata: z.object({
    name,
    namespace: name,
    creationTimestamp: time,
    deletionTimestamp: time,
    labels: z.object({ 'pod-template-hash': words }).optional(),
    ownerReferences: z.array(z.object({ kind: z.string(), name: z.string() })).default([]),
  }),
  spec: z.object({
    nodeName: name.optional(),
    restartPolicy: z.string().default('Always'),
    volumes: z.array(z.object({ persistentVolumeClaim: z.object({ claimName: z.string() }).optional() })).default([]),
  }),
  status: z.object({ phase: z.string(), conditions, initContainerStatuses: containers, containerStatuses: containers }),
});

/** Undefined: it has ended, or is held back on purpose. */
export const pod = wholePod.transform((whole): KubernetesPod | undefined => {
  const { metadata, spec, status } = whole;
  const unplaced = status.conditions.find((one) => one.type === 'PodScheduled' && one.status === 'False');
  if (status.phase === 'Succeeded' || status.phase === 'Failed' || unplaced?.reason === 'SchedulingGated')
    return undefined;
  // A crash loop is no phase: such a pod is mostly Running.
  const all = [...status.initContainerStatuses, ...status.containerStatuses];
  const waiting = all.find(({ state }) => state?.waiting);
  const ended = (waiting ?? all.toSorted((a, b) => b.restartCount - a.restartCount)[0])?.lastState?.terminated;
  const within = (what: string) => `${metadata.namespace}/${what.slice(0, 253)}`;
  return {
    name: within(metadata.name),
    workload: within(workloadOf(metadata)),
    node: spec.nodeName,
    created: metadata.creationTimestamp,
    isLeaving: metadata.deletionTimestamp !== undefined,
    waits: unplaced?.reason ?? waiting?.state?.waiting?.reason ?? (status.phase === 'Pending' ? 'Pending' : undefined),
    why: unplaced?.message ?? (ended && `Last end: ${ended.reason ?? 'stopped'}, exit code ${ended.exitCode}.`),
    ...(isUnready(whole) && { isUnready: true }),
    restarts: all.reduce((sum, { restartCount }) => sum + restartCount, 0),
    claims: spec.volumes.flatMap(({ persistentVolumeClaim: claim }) => (claim ? [within(claim.claimName)] : [])),
  };
});

/** A pod that is meant to end is not ready from when its first container has ended, and that is no fault. */
function isUnready({ metadata, spec, status }: z.output<typeof wholePod>): boolean {
  if (spec.restartPolicy !== 'Always' || metadata.ownerReferences.some(({ kind }) => kind === 'Job')) return false;
  const ready = status.conditions.find(({ type }) => type === 'Ready');
  return ready ? ready.status !== 'True' : status.containerStatuses.some((one) => one.ready === false);
}

/** A Deployment names its ReplicaSets with a hash, and a CronJob its Jobs with the minute. */
function workloadOf({ name: own, labels, ownerReferences: [owner] }: z.output<typeof wholePod>['metadata']): string {
  if (!owner || owner.kind === 'Node') return own;
  if (owner.kind === 'Job') return owner.name.replace(/-\d{8,}$/, '');
  const hash = labels?.['pod-template-hash'];
  return hash && owner.name.endsWith(`-${hash}`) ? owner.name.slice(0, -hash.length - 1) : owner.name;
}

export const attachment = z.object({
  spec: z.object({ nodeName: name, source: z.object({ persistentVolumeName: name.optional() }) }),
  status: z.object({ attached: z.boolean() }),
});

export const volume = z.object({
  metadata: z.object({ name }),
  spec: z.object({
    accessModes: z.array(z.string()).default([]),
    claimRef: z.object({ namespace: z.string().optional(), name: z.string().optional() }).optional(),
  }),
});

/** ETCDSnapshotFile of k3s and RKE2, which list failed ones too. */
export const snapshotFile = z.object({
  status: z.object({ creationTime: time, readyToUse: z.boolean().optional() }).optional(),
});

export const cronJob = z.object({
  metadata: z.object({ name, namespace: name }),
  status: z.object({ lastSuccessfulTime: time }).optional(),
});
