import { lazyKubernetesConnection } from '../../app.ts';
import type { ClusterConfig } from '../../config/schema.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { KUBERNETES_TOPICS, type KubernetesConnection, kubernetesFactSchemas } from '../../core/systems/kubernetes.ts';
import { countOf } from '../../core/text/format.ts';
import { type DoctorCheck, failedFinding, okFinding } from './run-and-print.ts';

const REMEDIES: Readonly<Record<number, string>> = {
  401: 'make a new token, as docs/reference/alerts.md shows, and enter it: bascule init --replace kubernetes.token',
  403: 'bind the ClusterRole of docs/reference/alerts.md to its account',
};
const remedyOf = (status: number): string => REMEDIES[status] ?? 'check url: and ca: of systems.kubernetes';

export function kubernetesChecks(cluster: string, { systems: { kubernetes } }: ClusterConfig): DoctorCheck[] {
  if (!kubernetes) return [];
  const about = `${cluster}: Kubernetes`;
  const look = async () => {
    const connection = lazyKubernetesConnection(kubernetes);
    return kubernetesFindings(about, connection).finally(() => connection.close());
  };
  return [{ about, look }];
}

/** A token may be narrow on purpose: only one that reads no pods is wrong. */
async function kubernetesFindings(about: string, connection: KubernetesConnection): Promise<DoctorFinding[]> {
  const pods = await connection.read('pods');
  if (pods.status !== 200)
    return [failedFinding(about, `pods cannot be read: ${pods.error ?? `HTTP ${pods.status}`}`, remedyOf(pods.status))];
  const { total, namespaces = ['all namespaces'] } = kubernetesFactSchemas.pods.parse(pods.data);
  const found = [okFinding(about, `${countOf(total, 'pod')} in ${namespaces.join(', ')}, certificate as expected`)];
  for (const topic of KUBERNETES_TOPICS.filter((name) => name !== 'pods')) {
    const { status, error } = await connection.read(topic);
    if (status !== 200)
      found.push({
        about,
        state: 'warning',
        says: `${topic} cannot be read: ${error ?? `HTTP ${status}`}`,
        remedy: remedyOf(status),
      });
  }
  return found;
}
