import { z } from 'zod';
import { kubernetesEndpoint, kubernetesFacts } from '../../../../core/kubernetes.ts';
import type { Observation } from '../../../../core/news.ts';
import { CephPoolRow } from '../../../../core/pve/answers/ceph.ts';
import { StorageConfigRow } from '../../../../core/pve/answers/storage.ts';
import { archiveRows } from '../../backups/archives.ts';
import { name } from '../../read.ts';
import { nextReading, type Reading } from '../readings.ts';
import type { Scene } from '../system.ts';

/** Says where signs of backups are read, and what is kept of them. Times are epoch seconds. */

export const STORAGES = '/storage';
export const HOST_BACKUPS = 'pbs:hosts';
export const STORE_BACKUP = 'bascule:backup';
const CEPH_POOLS_PATH = /^\/nodes\/[^/]+\/ceph\/pool$/;
export const ARCHIVES = /^\/nodes\/([^/]+)\/storage\/([^/]+)\/content\?content=backup$/;

const hostBackup = z.object({ id: name, at: z.number(), files: z.array(name), where: name });
export type HostBackup = z.output<typeof hostBackup>;
const unreadPlace = z.object({ unread: name });
/** A server or a datastore that could not be read, with the reason. */
export type UnreadPlace = z.output<typeof unreadPlace>;

/** The Ceph pools in which a storage keeps the disks of guests. */
function cephPoolsOf(storage: z.output<typeof StorageConfigRow>): string[] {
  if (storage.type !== 'rbd') return [];
  const pools = [storage.pool ?? 'rbd'];
  if (storage['data-pool']) pools.push(storage['data-pool']);
  return pools;
}

const SOURCES = {
  storages: z.array(
    StorageConfigRow.refine(({ type }) => type !== undefined).transform((row) => ({
      id: row.storage,
      pools: cephPoolsOf(row),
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
  /** By the name of the need: since when it lacks a backup, and whether the daily report has said so (`isTold`). */
  missing: Record<string, { readonly since: number; isTold?: true }>;
};

export const unreadPlaces = ({ hosts }: BackupsMemory): string[] =>
  (hosts?.good?.facts ?? []).flatMap((entry) => ('unread' in entry ? [entry.unread] : []));

const SOURCE_BY_ENDPOINT = new Map<string, Source>([
  [STORAGES, 'storages'],
  [HOST_BACKUPS, 'hosts'],
  [STORE_BACKUP, 'store'],
  [kubernetesEndpoint('snapshots'), 'etcd'],
]);

export function sourceOf(endpoint: string): Source | undefined {
  if (CEPH_POOLS_PATH.test(endpoint)) return 'pools';
  return SOURCE_BY_ENDPOINT.get(endpoint);
}

export function remember(memory: BackupsMemory, observation: Observation, { world }: Scene): void {
  const source = sourceOf(observation.endpoint);
  if (source) {
    Object.assign(memory, { [source]: nextReading<unknown>(memory[source], SOURCES[source], observation) });
    return;
  }

  const vmid = world.limits.systems.backups?.storeGuest;
  if (vmid === undefined || observation.status !== 200 || !Array.isArray(observation.data)) return;
  const [, node, storage] = ARCHIVES.exec(observation.endpoint) ?? [];
  if (!node || !storage) throw new Error(`${observation.endpoint} names no node and storage`);
  const key = world.storages[storage]?.shared ? `/${storage}` : `${node}/${storage}`;
  const times = archiveRows(observation.data)
    .filter((archive) => archive.vmid === vmid)
    .map(({ ctime }) => ctime);
  if (times.length > 0) memory.guest[key] = { vmid, at: Math.max(...times) };
  else delete memory.guest[key];
}
