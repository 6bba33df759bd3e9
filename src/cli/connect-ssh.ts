import { nodeProgramSha256 } from '../../adapters/ssh/agent/program.ts';
import { connectNodes } from '../../adapters/ssh/cluster.ts';
import { openSsh } from '../../adapters/ssh/index.ts';
import type { ClusterConfig, Config } from '../config/schema.ts';
import type { Clock } from '../core/clock.ts';
import type { Log } from '../core/log.ts';
import type { Ssh, SshConnection } from '../core/nodes.ts';

/** SSH to the nodes of the clusters that have it; connects to nothing yet. `wires` rules what the network may take. */
export function connectSsh(config: Config, clock: Clock, log: Log, wires: Clock = clock): SshConnection[] {
  return Object.entries(config.clusters).flatMap(([cluster, { shell }]) => {
    if (!shell) return [];
    const told = log.child({ cluster });
    return [connectNodes(cluster, sshOf(shell, wires, told), clock)];
  });
}

export function sshOf(shell: NonNullable<ClusterConfig['shell']>, clock: Clock, log: Log): Ssh {
  const { key, agent, jump, nodes, copyHosts, user } = shell;
  return openSsh({
    nodes: { ...copyHosts, ...nodes },
    user,
    ...(key === undefined ? {} : { key }),
    ...(agent === undefined ? {} : { agent }),
    ...(jump ? { jump } : {}),
    sha256: nodeProgramSha256(),
    clock,
    log,
  });
}
