import type { ClusterConfig } from '../../config/schema.ts';
import type { MonitoringSetup } from '../../core/commands/command.ts';
import { slowestPaceBySystem } from '../../core/systems/system-paces.ts';

/** What the config says of monitoring, for commands that answer from its memory. */
export function monitoringSettingsOf(cluster: ClusterConfig | undefined): MonitoringSetup | undefined {
  if (!cluster?.watch.enabled) return undefined;
  return {
    ignored: cluster.systems.ignore.map((key) => key.toLowerCase()),
    every: slowestPaceBySystem(cluster.watch),
  };
}
