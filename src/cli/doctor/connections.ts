import { connectNodes } from '../../../adapters/ssh/cluster.ts';
import { connectClusters } from '../../app.ts';
import type { ClusterConfig, Config } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import type { ClusterConnection } from '../../core/cluster.ts';
import type { Finding } from '../../core/finding.ts';
import { makeLog } from '../../core/log.ts';
import type { NodeReader } from '../../core/nodes.ts';
import { sshOf } from '../connect-ssh.ts';

/** Each check has its own connections, which end with it. */

type Examine<T> = (given: T) => Promise<Finding[]>;

/** Connects to the first cluster of that config. */
export async function withCluster(config: Config, examine: Examine<ClusterConnection>): Promise<Finding[]> {
  const [connection] = connectClusters(config, systemClock, makeLog('silent'));
  try {
    return connection ? await examine(connection) : [];
  } finally {
    await connection?.close();
  }
}

export async function withNodes(
  cluster: string,
  shell: NonNullable<ClusterConfig['shell']>,
  examine: Examine<NodeReader>,
): Promise<Finding[]> {
  const { reader, close } = connectNodes(cluster, sshOf(shell, systemClock, makeLog('silent')), systemClock);
  try {
    return await examine(reader);
  } finally {
    await close();
  }
}
