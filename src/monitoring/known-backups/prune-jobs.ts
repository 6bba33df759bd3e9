import { z } from 'zod';
import type { BackupStorage, ServerPruneJob } from '../../core/backups/backups.ts';
import { isServerOf, reachesNamespace } from '../../core/backups/pbs.ts';
import { fail } from '../../core/failure.ts';
import { retentionFromProxmox } from '../../core/pve/retention.ts';
import { parseRightsTable } from '../../core/site/monitoring-rights.ts';
import type { ConfiguredBackupServer } from './backup-server.ts';

/** Reads the prune jobs of the datastore behind a PBS storage, on the server itself. */

const PruneJobRow = z.looseObject({
  id: z.string(),
  store: z.string(),
  schedule: z.string(),
  disable: z.boolean().default(false),
  ns: z.string().default(''),
  'max-depth': z.number().optional(),
});

/** It throws Failed wherever a job could be missing from the list. */
export async function readServerPruneJobs(
  servers: readonly ConfiguredBackupServer[],
  storage: BackupStorage,
): Promise<readonly ServerPruneJob[]> {
  const what = `The prune jobs of ${storage.id} were not read`;
  const { datastore, namespace = '' } = storage.settings;
  const server = servers.find((candidate) => isServerOf(storage, candidate));
  if (!server || !datastore)
    return fail('unavailable', { what, why: "its server is not in the bot's config", next: 'add it under pbs:' });

  const path = `/datastore/${datastore}`;
  const [list, rights] = await Promise.all([
    server.connection.read(`/admin/prune?store=${encodeURIComponent(datastore)}`),
    server.connection.read(`/access/permissions?path=${encodeURIComponent(path)}`),
  ]);
  const rows = z.array(PruneJobRow).safeParse(list.data).data;
  const privileges = parseRightsTable(rights.data);
  if (!rows || !privileges) {
    const why = list.error ?? rights.error ?? 'the answer of its server cannot be read';
    return fail('unavailable', { what, why, next: 'check the Backup Server' });
  }
  // The server silently leaves out each job on whose namespace the token has neither of these (PBS, source).
  if (!['Datastore.Audit', 'Datastore.Modify'].some((privilege) => privileges[path]?.[privilege])) {
    const why = `the bot's token there lacks Datastore.Audit on ${path} and below`;
    return fail('no-privilege', { what, why, next: 'give it the role Audit' });
  }
  return rows
    .filter(({ store }) => store === datastore)
    .map((row) => ({
      id: row.id,
      enabled: !row.disable,
      schedule: row.schedule,
      keep: retentionFromProxmox(row) ?? 'all',
      namespace: row.ns,
      depth: row['max-depth'],
      reachesStorage: reachesNamespace(row, namespace),
    }));
}
