import { z } from 'zod';
import type { Backup } from '../../backups/backups.ts';
import { genericContentType, withGenericTypes } from '../content-types.ts';
import { readUpid } from '../upid.ts';
import { flag, maybe, name, num, orElse, text } from './fields.ts';

/** These settings say where a storage is, by the names of `pvesm add`. */
export const StorageLocation = z.object({
  server: maybe(text),
  export: maybe(text),
  share: maybe(text),
  path: maybe(text),
  port: maybe(text),
  datastore: maybe(text),
  namespace: maybe(text),
  username: maybe(text),
  fingerprint: maybe(text),
  options: maybe(text),
});

/** `/storage` lists the storages as storage.cfg has them. `content` and `nodes` are comma-separated. */
export const StorageConfigRow = z.object({
  storage: name,
  type: maybe(name),
  content: maybe(text.transform(withGenericTypes)),
  nodes: maybe(text),
  shared: orElse(flag, false),
  disable: orElse(flag, false),
  'encryption-key': maybe(text),
  'snapshot-as-volume-chain': maybe(flag),
  saferemove: maybe(flag),
  'max-protected-backups': maybe(text),
  pool: maybe(name),
  'data-pool': maybe(name),
  vgname: maybe(text),
  thinpool: maybe(text),
  monhost: maybe(text),
  portal: maybe(text),
  /** The volume on which an LVM storage lies, such as a LUN of an iSCSI storage. */
  base: maybe(text),
  ...StorageLocation.shape,
});
export type StorageConfigRow = z.output<typeof StorageConfigRow>;

/** `/nodes/N/storage/S/content` lists disks, templates and backups. */
export const StorageContentRow = z.object({
  volid: name,
  content: maybe(text.transform(genericContentType)),
  vmid: maybe(num),
  ctime: maybe(num),
  size: maybe(num),
  used: maybe(num),
  notes: maybe(text),
  protected: orElse(flag, false),
  /** The fingerprint of its key, or 1 where an old client has recorded none. */
  encrypted: maybe(z.union([z.string(), z.number(), z.boolean()])),
  verification: maybe(z.object({ state: maybe(name), upid: maybe(text) })),
});
export type StorageContentRow = z.output<typeof StorageContentRow>;

/** Where the row names no guest, the name of the archive may. */
export function vmidOfBackupRow(row: StorageContentRow): number | undefined {
  if (row.vmid !== undefined) return row.vmid;
  const digits = /(?:vzdump-(?:lxc|qemu)-|backup\/(?:ct|vm)\/)(\d+)/.exec(row.volid)?.[1];
  return Number(digits) || undefined;
}

/** A Backup Server knows no size of a backup that still runs or has crashed. Proxmox VE then lists this one. */
export const UNFINISHED_BACKUP_SIZE = 1;

const isUnfinished = ({ volid, size }: StorageContentRow): boolean =>
  size === UNFINISHED_BACKUP_SIZE && /:backup\/(?:ct|vm)\//.test(volid);

/** Every list of backups enters here. One that is unfinished, or whose guest is named nowhere, is left out. */
export function backupsFrom(storage: string, rows: readonly StorageContentRow[]): readonly Backup[] {
  return rows.flatMap((row) => {
    const vmid = vmidOfBackupRow(row);
    if (vmid === undefined || isUnfinished(row)) return [];
    const state = row.verification?.state;
    return {
      volid: row.volid,
      storage,
      vmid,
      at: row.ctime ?? 0,
      size: row.size ?? 0,
      protected: row.protected,
      notes: row.notes || undefined,
      verified: state === undefined || state === 'ok' || state === 'failed' ? state : 'unknown',
      verifiedAt: readUpid(row.verification?.upid)?.start,
      ...(row.encrypted ? { isEncrypted: true as const } : {}),
    };
  });
}

/** The Ceph pools in which a storage keeps the disks of guests. */
export function cephPoolsOf(storage: StorageConfigRow): string[] {
  if (storage.type !== 'rbd') return [];
  const pools = [storage.pool ?? 'rbd'];
  if (storage['data-pool']) pools.push(storage['data-pool']);
  return pools;
}
