import {
  isServing,
  type KubernetesConnection,
  type KubernetesFacts,
  type KubernetesTopic,
} from '../../src/core/kubernetes.ts';
import { Api, type ApiOptions, refused, UNKNOWN_FORM, Unread } from './api.ts';
import { attachment, cronJob, node, pod, snapshotFile, volume } from './objects.ts';

export interface KubernetesOptions extends ApiOptions {
  /** Whose pods are read. None: all, or the token's own where it may see no more. */
  readonly namespaces?: readonly string[];
}

/** A Kubernetes cluster over its API, reading only; asks nothing yet. */
export function connectKubernetes(options: KubernetesOptions): KubernetesConnection {
  const api = new Api(options);
  const readers: { [T in KubernetesTopic]: () => Promise<KubernetesFacts[T]> } = {
    health: () => health(api),
    nodes: () => api.list('/api/v1/nodes', node),
    pods: () => visiblePods(api, options),
    volumes: () => volumes(api),
    snapshots: () => snapshots(api),
  };
  return {
    async read(topic) {
      try {
        return { status: 200, data: await readers[topic]() };
      } catch (error) {
        if (!(error instanceof Unread)) throw error;
        return { status: error.status, error: error.message.replaceAll(options.token, '***').slice(0, 200) };
      }
    },
    close: () => api.close(),
  };
}

const answered = (error: unknown, status: number): boolean => error instanceof Unread && error.status === status;

async function health(api: Api): Promise<KubernetesFacts['health']> {
  const answer = await api.get('/readyz?verbose');
  const failing = [...answer.text.matchAll(/^\[-\](\S{1,100}) failed/gm)].map((found) => found[1]!).slice(0, 50);
  if (failing.length === 0 && answer.status !== 200) throw refused(answer);
  if (!/^\w+ check (passed|failed)$/m.test(answer.text)) throw new Unread(502, UNKNOWN_FORM);
  return { failing, certificateEnds: api.certificateEnds };
}

async function visiblePods(api: Api, { namespaces, token }: KubernetesOptions): Promise<KubernetesFacts['pods']> {
  try {
    return await pods(api, namespaces && [...new Set(namespaces)]);
  } catch (error) {
    const claims = Buffer.from(token.split('.')[1] ?? '', 'base64url').toString();
    const own = /"sub":\s*"system:serviceaccount:([a-z0-9-]+):/.exec(claims)?.[1];
    if (namespaces || !own || !answered(error, 403)) throw error;
    return pods(api, [own]);
  }
}

async function pods(api: Api, namespaces: string[] | undefined): Promise<KubernetesFacts['pods']> {
  const paths = namespaces?.map((one) => `/api/v1/namespaces/${one}/pods`) ?? ['/api/v1/pods'];
  const all = (await Promise.all(paths.map((path) => api.list(path, pod)))).flat().filter((one) => one !== undefined);
  return {
    namespaces,
    total: all.length,
    perNode: [...Map.groupBy(all, (one) => one.node ?? '')].map(([name, { length }]) => [name, length]),
    notable: all.filter((one) => !isServing(one) || one.restarts > 0),
    serving: [...new Set(all.filter(isServing).map(({ workload }) => workload))],
  };
}

/** Not from the event “Multi-Attach error”: that is gone after an hour, and a StatefulSet has none. */
async function volumes(api: Api): Promise<KubernetesFacts['volumes']> {
  const attachments = await api.list('/apis/storage.k8s.io/v1/volumeattachments', attachment);
  const claims = new Map(
    (await api.list('/api/v1/persistentvolumes', volume))
      .filter(({ spec }) => !spec.accessModes.some((mode) => mode.endsWith('Many')))
      .map(({ metadata, spec }) => [metadata.name, spec.claimRef]),
  );
  return attachments.flatMap(({ spec, status }) => {
    const claim = claims.get(spec.source.persistentVolumeName ?? '');
    return status.attached && claim?.name
      ? [{ claim: `${claim.namespace ?? 'default'}/${claim.name}`, node: spec.nodeName }]
      : [];
  });
}

/** Either source may be forbidden while the other knows; that there are none takes both to say. */
async function snapshots(api: Api): Promise<KubernetesFacts['snapshots']> {
  const forbidden: unknown[] = [];
  const none = (error: unknown) => {
    if (answered(error, 403)) forbidden.push(error);
    else if (!answered(error, 404)) throw error;
    return [];
  };
  const files = await api.list('/apis/k3s.cattle.io/v1/etcdsnapshotfiles', snapshotFile).catch(none);
  const jobs = await api.list('/apis/batch/v1/cronjobs', cronJob).catch(none);
  const [best] = [
    ...files.map(({ status }) => ({ by: 'k3s or RKE2', newest: status?.readyToUse ? status.creationTime : undefined })),
    ...jobs
      .map(({ metadata, status }) => ({
        by: `CronJob ${metadata.namespace}/${metadata.name}`,
        newest: status?.lastSuccessfulTime,
      }))
      .filter(({ by }) => /etcd/.test(by) && /\/.*(backup|snapshot)/.test(by) && !/clean|prune|defrag/.test(by)),
  ].sort((a, b) => (b.newest ?? 0) - (a.newest ?? 0));
  if (!best && forbidden.length > 0) throw forbidden.at(-1);
  return best ?? {};
}
