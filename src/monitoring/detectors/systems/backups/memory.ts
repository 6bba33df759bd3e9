import { z } from 'zod';
import { kubernetesEndpoint, kubernetesFacts } from '../../../../core/kubernetes.ts';
import type { Observation } from '../../../../core/news.ts';
import { CephPoolRow } from '../../../../core/pve/answers/ceph.ts';
import { StorageConfigRow } from '../../../../core/pve/answers/storage.ts';
import { archiveRows } from '../../backups/archives.ts';
import { name } from '../../read.ts';
import { nextReading, type Reading } from '../readings.ts';
import type { Scene } from '../system.ts';

/** Where signs of backups are read, and what is kept of them. Times: epoch seconds. */

export const STORAGES = '/storage';
export const HOST_BACKUPS = 'pbs:hosts';
export const STORE_BACKUP = 'bascule:backup';
const POOLS = /^\/nodes\/[^/]+\/ceph\/pool$/;
export const ARCHIVES = /^\/nodes\/([^/]+)\/storage\/([^/]+)\/content\?content=backup$/;

const hostBackup = z.object({ id: name, at: z.number(), files: z.array(name), where: name });
export type HostBackup = z.output<typeof hostBackup>;
const unreadPlace = z.object({ unread: name });
/** A server or a datastore that could not be read, with the reason. */
export type UnreadPlace = z.output<typeof unreadPlace>;

const SOURCES = {
  storages: z.array(
    StorageConfigRow.refine(({ type }) => type !== undefined).transform((row) => ({
      id: row.storage,
      pools: row.type === 'rbd' ? [row.pool ?? 'rbd', ...(row['data-pool'] ? [row['data-pool']] : [])] : [],
      isEncrypted: Boolean(row['encryption-key']),
    })),
  ),
  pools: z.array(CephPoolRow.pick({ pool_name: true, bytes_used: true })),
  hosts: z.array(z.union([hostBackup, unreadPlace])),
  store: z.object({ newest: z.number().optional() }),
  etcd: kubernetesFacts.snapshots,
};
type Source = keyof typeof SOURCES;

export type BackupsMemory = { [S in Source]?: Reading<z.output<(typeof SOURCES)[S]>> } & {
  /** By storage: the newest backup of the guest that holds the store. */
  guest: Record<string, { readonly vmid: number; readonly at: number }>;
  /** By key. */
  missing: Record<string, { readonly since: number; isTold?: true }>;
};

export const unreadPlaces = ({ hosts }: BackupsMemory): string[] =>
  (hosts?.good?.facts ?? []).flatMap((one) => ('unread' in one ? [one.unread] : []));

const FIXED = new Map<string, Source>([
  [STORAGES, 'storages'],
  [HOST_BACKUPS, 'hosts'],
  [STORE_BACKUP, 'store'],
  [kubernetesEndpoint('snapshots'), 'etcd'],
]);

export const sourceOf = (endpoint: string): Source | undefined =>
  POOLS.test(endpoint) ? 'pools' : FIXED.get(endpoint);

export function remember(memory: BackupsMemory, seen: Observation, { world }: Scene): void {
  const source = sourceOf(seen.endpoint);
  if (source) Object.assign(memory, { [source]: nextReading<unknown>(memory[source], SOURCES[source], seen) });
  const vmid = world.limits.systems.backups?.storeGuest;
  if (source || vmid === undefined || seen.status !== 200 || !Array.isArray(seen.data)) return;
  const [, node, storage] = ARCHIVES.exec(seen.endpoint)!;
  const place = `${world.storages[storage!]?.shared ? '' : node!}/${storage!}`;
  const times = archiveRows(seen.data).flatMap((one) => (one.vmid === vmid ? [one.ctime] : []));
  if (times.length > 0) memory.guest[place] = { vmid, at: Math.max(...times) };
  else delete memory.guest[place];
}
