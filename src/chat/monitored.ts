import type { ClusterConfig } from '../config/schema.ts';
import type { Monitored } from '../core/command.ts';

/** What the config says of monitoring, for commands that answer from its memory. */
export function monitored(cluster: ClusterConfig | undefined): Monitored | undefined {
  if (!cluster?.watch.enabled) return undefined;
  const { systems, links, health, backups, slow } = cluster.watch;
  const unhurried = Math.max(systems, health);
  return {
    ignored: cluster.systems.ignore.map((key) => key.toLowerCase()),
    every: {
      ceph: systems,
      san: unhurried,
      network: Math.max(systems, links),
      vpn: systems,
      storage: unhurried,
      kubernetes: systems,
      nodes: unhurried,
      backups: Math.max(unhurried, backups, slow),
    },
  };
}
