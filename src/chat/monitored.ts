import type { ClusterConfig } from '../config/schema.ts';
import type { Monitored } from '../core/command.ts';

/** Seconds: no setting makes monitoring list other backups more often. */
const BACKUPS = 6 * 3600;

/** What the config says of monitoring, for commands that answer from its memory. */
export function monitored(cluster: ClusterConfig | undefined): Monitored | undefined {
  if (!cluster?.watch.enabled) return undefined;
  const { systems, links, health } = cluster.watch;
  const unhurried = Math.max(5 * systems, health);
  return {
    ignored: cluster.systems.ignore.map((key) => key.toLowerCase()),
    every: {
      ceph: systems,
      san: unhurried,
      network: Math.max(5 * systems, links),
      vpn: systems,
      storage: unhurried,
      kubernetes: systems,
      nodes: unhurried,
      backups: Math.max(unhurried, BACKUPS),
    },
  };
}
