import { connectNodes } from '../../../adapters/ssh/cluster.ts';
import { connectClusters } from '../../app.ts';
import type { ClusterConfig, Config } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import type { ClusterConnection, ClusterReader } from '../../core/cluster/cluster.ts';
import { makeLog } from '../../core/log.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { openClusterSsh } from '../connect-ssh.ts';

/** Each check has its own connections, which end with it. */

type Examine<T> = (given: T) => Promise<DoctorFinding[]>;

/** Connects to the first cluster of that config. */
export async function withCluster(config: Config, examine: Examine<ClusterConnection>): Promise<DoctorFinding[]> {
  const [connection] = connectClusters(config, systemClock, makeLog('silent'));
  try {
    return connection ? await examine(connection) : [];
  } finally {
    await connection?.close();
  }
}

export async function withNodes<T>(
  cluster: string,
  shell: NonNullable<ClusterConfig['shell']>,
  examine: (reader: NodeReader) => Promise<T>,
): Promise<T> {
  const { reader, close } = connectNodes(cluster, openClusterSsh(shell, systemClock, makeLog('silent')), systemClock);
  try {
    return await examine(reader);
  } finally {
    await close();
  }
}

export const withReader = (
  config: Config,
  look: (reader: ClusterReader) => Promise<DoctorFinding[]>,
): Promise<DoctorFinding[]> => withCluster(config, (connection) => look(connection.reader()));
