import { z } from 'zod';
import type { BackupStorage, KnownBackups } from '../../core/backups/backups.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { Clock } from '../../core/clock.ts';
import type { ClusterConnection, ClusterReader } from '../../core/cluster/cluster.ts';
import { Failed, fail } from '../../core/failure.ts';
import type { NodeReader } from '../../core/node-program/nodes.ts';
import { StorageContentRow } from '../../core/pve/answers/storage.ts';
import { inSlices } from '../../core/waiting/slices.ts';
import { within } from '../../core/waiting/within.ts';
import { type ConfiguredBackupServer, listOnBackupServer } from './backup-server.ts';
import type { BackupTaskLogs, LogGap } from './task-logs.ts';

/** The places that know of backups without a right to make or delete any. */

export interface BackupSources {
  readonly servers: readonly ConfiguredBackupServer[];
  /** It is undefined without the node account. */
  readonly nodes: Pick<NodeReader, 'has' | 'systemFacts'> | undefined;
  readonly clock: Clock;
}

interface Asking extends BackupSources {
  readonly connection: ClusterConnection;
  readonly logs: BackupTaskLogs;
  readonly reader: ClusterReader;
  readonly node: string;
  /** No person waits for the list, so a backup server may take its time. */
  readonly isSlow: boolean;
}

export interface FoundBackupRows extends Pick<KnownBackups, 'source' | 'isListed'> {
  /** They have the form of Proxmox's own list. */
  readonly rows: readonly StorageContentRow[];
  readonly gap?: LogGap;
}

/** Asks one source after the other until one answers. It throws Failed if none does. */
export async function listFromBestSource(asking: Asking, storageId: string): Promise<FoundBackupRows> {
  const { reader, servers, logs, node } = asking;
  const storage = (await reader.backupStorages()).find(({ id }) => id === storageId);
  if (!storage)
    return fail('no-privilege', {
      what: `The backups on ${storageId} were not listed`,
      why: "the bot's token may not see how that storage is configured",
      next: 'an admin runs bascule setup pve',
    });

  if (storage.type === 'pbs') {
    const rows = await listOnBackupServer(servers, storage, asking.isSlow);
    if (rows) return { source: 'backup-server', rows };
  } else {
    const rows = await listByPrunePreview(asking, storage);
    if (rows) return { source: 'prune-preview', rows };
  }
  const rows = await listOnNode(asking, storage);
  if (rows) return { source: 'node', rows };
  return { source: 'logs', ...(await logs.backupsOn(reader, storage, node)) };
}

export const prunePreviewPath = (node: string, storage: string): string =>
  `/nodes/${node}/storage/${storage}/prunebackups?prune-backups=keep-all%3D1`;

const PreviewRow = StorageContentRow.extend({ mark: z.string() });

/**
 * The preview of pruning is a GET that changes nothing and names every backup. Datastore.Audit was enough for it, but an
 * updated Proxmox VE 9 refuses it without Datastore.Allocate, and then the next source is asked. Without a
 * rule it fails on a storage that has none. It is not asked of a PBS storage: there it starts a client for each guest,
 * and needs the right to prune.
 */
async function listByPrunePreview({ connection, node }: Asking, { id }: BackupStorage) {
  const { data } = await connection.observe(prunePreviewPath(node, id));
  const rows = await readEveryRow(PreviewRow, data);
  return rows?.map(({ mark, ...row }) => ({ ...row, protected: mark === 'protected' }));
}

/** The node gives its own command 10 s. An SSH connection that hangs must not hold up a poll for much longer. */
const NODE_WAIT_MS = toMs(12);

const NodeList = z.object({ backups: z.array(z.unknown()), complete: z.literal(true) });

/** A list without the guests that the node does not allow is not used: they would seem to have no backup. */
async function listOnNode({ nodes, node }: Asking, { id }: BackupStorage) {
  if (!nodes?.has(node)) return undefined;
  try {
    const answers = await within(NODE_WAIT_MS, nodes.systemFacts(node, { backups: { storage: id } }));
    const answer = answers?.['backups'];
    if (answer?.state !== 'ok') return undefined;
    return await readEveryRow(StorageContentRow, NodeList.safeParse(answer.facts).data?.backups);
  } catch (error) {
    // Monitoring of the systems reports a node that cannot be reached, and the card names the source that answered.
    if (error instanceof Failed) return undefined;
    throw error;
  }
}

/** A list with an unreadable row is no answer, since that row may be the only backup of a guest. */
async function readEveryRow<S extends z.ZodType>(schema: S, data: unknown): Promise<z.output<S>[] | undefined> {
  if (!Array.isArray(data)) return undefined;
  const rows = await inSlices(data, (slice) => z.array(schema).safeParse(slice).data ?? [], 1000);
  return rows.length === data.length ? [...rows] : undefined;
}
