import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { connectNodes } from '../../adapters/ssh/cluster.ts';
import { openSsh } from '../../adapters/ssh/index.ts';
import type { ClusterConfig, Config } from '../config/schema.ts';
import type { Clock } from '../core/clock.ts';
import type { Log } from '../core/log.ts';
import type { NodeProgramTransport, SshConnection } from '../core/node-program/nodes.ts';

/**
 * Prepares SSH to the nodes of each cluster that has it, without connecting yet. `networkClock` times the
 * network's timeouts.
 */
export function connectSsh(config: Config, clock: Clock, log: Log, networkClock: Clock = clock): SshConnection[] {
  return Object.entries(config.clusters).flatMap(([cluster, { shell }]) => {
    if (!shell) return [];
    const clusterLog = log.child({ cluster });
    return [connectNodes(cluster, openClusterSsh(shell, networkClock, clusterLog, clock), clock)];
  });
}

export function openClusterSsh(
  shell: NonNullable<ClusterConfig['shell']>,
  clock: Clock,
  log: Log,
  pauseClock: Clock = clock,
): NodeProgramTransport {
  const { key, agent, jump, nodes, copyHosts, user } = shell;
  return openSsh({
    nodes: { ...copyHosts, ...nodes },
    user,
    key,
    agent,
    jump,
    sha256: nodeProgramSha256(),
    clock,
    pauseClock,
    log,
  });
}
