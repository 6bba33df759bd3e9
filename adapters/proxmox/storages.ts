import type { z } from 'zod';
import type { Backup, BackupPlace, OfferedTemplate, Storage, Template } from '../../src/core/cluster.ts';
import { StorageLocation, vmidOfBackup } from '../../src/core/pve/answers/storage.ts';
import type { Appliances, Content, StorageConfig, Storages } from './schema.ts';

export function storageFrom(row: z.output<typeof Storages>[number]): Storage {
  return {
    id: row.storage,
    type: row.type ?? '',
    content: (row.content ?? '')
      .split(',')
      .map((kind) => kind.trim())
      .filter(Boolean)
      .sort(),
    shared: row.shared,
    active: row.active,
    // An inactive storage reports zeroes, which would read as full.
    free: row.active ? row.avail : undefined,
    total: row.active ? row.total : undefined,
  };
}

export function placesOf(rows: z.output<typeof StorageConfig>): readonly BackupPlace[] {
  return rows
    .filter(({ content }) => (content ?? '').split(',').some((kind) => kind.trim() === 'backup'))
    .map((row) => ({
      id: row.storage,
      type: row.type ?? '',
      settings: Object.fromEntries(
        StorageLocation.keyof().options.flatMap((key) => (row[key] ? [[key, row[key]]] : [])),
      ),
      shared: row.shared || row.server !== undefined || row.type === 'cephfs',
      encrypted: Boolean(row['encryption-key']),
    }))
    .sort((a, b) => a.id.localeCompare(b.id, 'en'));
}

type Rows = Readonly<z.output<typeof Content>>;

export function templatesOf(storage: string, rows: Rows): readonly Template[] {
  return rows
    .filter((row) => row.volid.includes(':vztmpl/'))
    .map(({ volid }) => ({
      volid,
      storage,
      name: nameOf(volid.slice(volid.indexOf('/') + 1)),
    }));
}

const nameOf = (file: string): string => file.replace(/\.tar(\.(gz|xz|zst|bz2))?$|\.tgz$/, '');

export const offeredTemplateFrom = ({
  template,
  location = '',
}: z.output<typeof Appliances>[number]): OfferedTemplate => ({
  file: template,
  name: nameOf(template),
  from: URL.parse(location)?.hostname ?? 'its makers',
});

/** One whose guest is named nowhere is nobody's. */
export function backupsOf(storage: string, rows: Rows): readonly Backup[] {
  return rows.flatMap((row) => {
    const vmid = vmidOfBackup(row);
    if (vmid === undefined) return [];
    const state = row.verification?.state;
    return {
      volid: row.volid,
      storage,
      vmid,
      at: row.ctime ?? 0,
      size: row.size ?? 0,
      protected: row.protected,
      ...(row.notes ? { notes: row.notes } : {}),
      ...(state === 'ok' || state === 'failed' ? { verified: state } : {}),
    };
  });
}
