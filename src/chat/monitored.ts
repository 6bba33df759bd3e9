import type { ClusterConfig } from '../config/schema.ts';
import type { Monitored } from '../core/command.ts';
import { slowestPaces } from '../core/system-paces.ts';

/** What the config says of monitoring, for commands that answer from its memory. */
export function monitored(cluster: ClusterConfig | undefined): Monitored | undefined {
  if (!cluster?.watch.enabled) return undefined;
  return {
    ignored: cluster.systems.ignore.map((key) => key.toLowerCase()),
    every: slowestPaces(cluster.watch),
  };
}
