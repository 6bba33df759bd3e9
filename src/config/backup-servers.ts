import { isServerOf } from '../core/backups/pbs.ts';
import type { ConfiguredServer } from '../core/commands/command.ts';
import type { Config } from './schema.ts';

/** Lists the Backup Servers that are monitored with one of these clusters, without their tokens. */
export function configuredBackupServers(config: Config, clusters: readonly string[]): readonly ConfiguredServer[] {
  return Object.entries(config.pbs)
    .filter(([, { cluster }]) => clusters.includes(cluster))
    .map(([name, server]) => ({ name, cluster: server.cluster, serves: (storage) => isServerOf(storage, server) }));
}
