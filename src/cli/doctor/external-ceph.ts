import type { ClusterConfig, Config } from '../../config/schema.ts';
import type { ClusterConnection } from '../../core/cluster/cluster.ts';
import { Failed } from '../../core/failure.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import {
  CEPH_QUESTION,
  externalCephAnswer,
  externalCephStorages,
  type NodeViewOfCeph,
  STORAGE_CONFIG_ENDPOINT,
} from '../../monitoring/systems/ceph/external/memory.ts';
import { type DoctorCheck, okFinding, warningFinding } from './run-and-print.ts';
import { withCluster, withNodes } from './with-cluster.ts';

/**
 * Checks that monitoring can read each Ceph that a storage uses and Proxmox does not run. Without one there is no
 * line.
 */
export function externalCephChecks(cluster: string, entry: ClusterConfig, config: Config): DoctorCheck[] {
  if (!entry.watch.enabled) return [];
  const look = () =>
    withCluster({ ...config, clusters: { [cluster]: entry } }, (connection) => externalCephFindings(connection, entry));
  return [{ about: `${cluster}: external Ceph`, look }];
}

async function externalCephFindings(connection: ClusterConnection, { shell }: ClusterConfig): Promise<DoctorFinding[]> {
  // A cluster that does not answer lists no storage here, and has a line of its own.
  const storages = externalCephStorages((await connection.observe(STORAGE_CONFIG_ENDPOINT)).data);
  if (storages.length === 0) return [];
  const online = (await connection.reader().nodes()).filter((node) => node.online).map(({ name }) => name);
  const found: DoctorFinding[] = [];
  for (const { id, nodes = online } of storages) {
    const about = `${connection.name}: external Ceph of ${id}`;
    const node = nodes.find((name) => online.includes(name) && shell?.nodes[name]);
    if (!shell || node === undefined) {
      const says = 'it is not monitored: no node that uses it is reached over SSH';
      found.push(warningFinding(about, says, 'bascule init --ssh'));
      continue;
    }
    const examine = async (reader: NodeReader) => [await cephStatusFinding(about, id, node, reader)];
    found.push(...(await withNodes(connection.name, shell, examine)));
  }
  return found;
}

const PROBLEMS: Readonly<Record<Exclude<NodeViewOfCeph['state'], 'ok'>, readonly [says: string, remedy: string]>> = {
  silent: ['its monitors do not answer', 'check monhost of the storage, and the network to it'],
  denied: ['the key of the storage may not read its status', "give that Ceph user mon 'profile rbd' or 'allow r'"],
  rejected: ['it does not know the key of the storage', 'check the key in /etc/pve/priv/ceph'],
  failed: ['its status cannot be read', 'check that the program ceph runs on that node'],
};

async function cephStatusFinding(
  about: string,
  storage: string,
  node: string,
  nodes: NodeReader,
): Promise<DoctorFinding> {
  try {
    const answer = (await nodes.systemFacts(node, { [CEPH_QUESTION]: {} }))[CEPH_QUESTION];
    const views = answer?.state === 'ok' ? externalCephAnswer.parse(answer.facts) : [];
    const view = views.find(({ storages }) => storages.includes(storage));
    if (view?.state === 'ok') return okFinding(about, `${node} can read its status`);
    const [says, remedy] = PROBLEMS[view?.state ?? 'failed'];
    const why = answer?.state === 'ok' ? view?.why : answer?.why;
    const detail = why ? `: ${why}` : '';
    return warningFinding(about, `on ${node}, ${says}${detail}`, remedy);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    return warningFinding(about, `it is not monitored: ${error.why}`, `fix the lines of node ${node}`);
  }
}
