import { z } from 'zod';
import type { BackupStorage } from '../../core/backups/backups.ts';
import { isServerOf, type PbsConnection } from '../../core/backups/pbs.ts';
import type { PbsAddress } from '../../core/backups/pbs-address.ts';
import { epochSeconds } from '../../core/pve/answers/fields.ts';
import { type StorageContentRow, UNFINISHED_BACKUP_SIZE } from '../../core/pve/answers/storage.ts';
import { mayAudit, parseRightsTable } from '../../core/site/monitoring-rights.ts';
import { inSlices } from '../../core/waiting/slices.ts';
import { formatPbsSnapshotName } from '../detectors/backup-server/snapshots.ts';

/** Lists the backups of a PBS storage on the server itself, with a token that has the role Audit. */

export interface ConfiguredBackupServer extends PbsAddress {
  readonly connection: Pick<PbsConnection, 'read'>;
}

const Snapshot = z.object({
  'backup-type': z.string(),
  'backup-id': z.string(),
  'backup-time': epochSeconds,
  size: z.number().default(UNFINISHED_BACKUP_SIZE),
  comment: z.string().optional(),
  protected: z.boolean().default(false),
  verification: z.object({ state: z.string(), upid: z.string().optional() }).optional(),
});

/** Returns undefined if no configured server is the one of that storage, or if it gives no readable list. */
export async function listOnBackupServer(
  servers: readonly ConfiguredBackupServer[],
  storage: BackupStorage,
  isSlow = false,
): Promise<readonly StorageContentRow[] | undefined> {
  const { datastore, namespace } = storage.settings;
  const server = servers.find((candidate) => isServerOf(storage, candidate));
  if (!server || !datastore) return undefined;
  const query = namespace ? `?${new URLSearchParams({ ns: namespace }).toString()}` : '';
  const endpoint = `/admin/datastore/${encodeURIComponent(datastore)}/snapshots${query}`;
  const { data } = await server.connection.read(endpoint, { isSlow });
  if (!Array.isArray(data)) return undefined;
  if (data.length === 0) {
    // A token that may only make backups is shown only its own.
    const path = ['/datastore', datastore, ...(namespace ? [namespace] : [])].join('/');
    const answer = await server.connection.read(`/access/permissions?path=${encodeURIComponent(path)}`);
    if (!mayAudit(parseRightsTable(answer.data) ?? {}, path)) return undefined;
  }
  const snapshots = await inSlices(data, (slice) => z.array(Snapshot).safeParse(slice).data ?? [], 1000);
  if (snapshots.length < data.length) return undefined;
  return snapshots.filter(isGuestBackup).map((snapshot) => contentRowOf(snapshot, storage.id));
}

const isGuestBackup = (snapshot: z.output<typeof Snapshot>): boolean =>
  ['vm', 'ct'].includes(snapshot['backup-type']) && /^\d+$/.test(snapshot['backup-id']);

function contentRowOf(snapshot: z.output<typeof Snapshot>, storage: string): StorageContentRow {
  const { 'backup-type': type, 'backup-id': id, 'backup-time': ctime, size, comment, verification } = snapshot;
  const volid = `${storage}:backup/${formatPbsSnapshotName({ namespace: '', type, id }, ctime)}`;
  return { volid, vmid: Number(id), ctime, size, notes: comment, protected: snapshot.protected, verification };
}
