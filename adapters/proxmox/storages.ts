import type { z } from 'zod';
import type { BackupStorage, CtTemplate, OfferedTemplate, Storage } from '../../src/core/cluster.ts';
import type {
  AppliancesAnswer,
  StorageConfigAnswer,
  StorageContentAnswer,
  StoragesAnswer,
} from '../../src/core/pve/answers/for-commands.ts';
import { StorageLocation } from '../../src/core/pve/answers/storage.ts';

function splitContent(content = ''): string[] {
  return content
    .split(',')
    .map((kind) => kind.trim())
    .filter(Boolean);
}

export function storageFrom(row: z.output<typeof StoragesAnswer>[number]): Storage {
  return {
    id: row.storage,
    type: row.type ?? '',
    content: splitContent(row.content).sort(),
    shared: row.shared,
    active: row.active,
    disabled: row.enabled ? undefined : true,
    // An inactive storage reports zeroes, which would read as full.
    free: row.active ? row.avail : undefined,
    total: row.active ? row.total : undefined,
  };
}

export function backupPlacesFrom(rows: z.output<typeof StorageConfigAnswer>): readonly BackupStorage[] {
  return rows
    .filter(({ content }) => splitContent(content).includes('backup'))
    .map((row) => ({
      id: row.storage,
      type: row.type ?? '',
      settings: locationSettings(row),
      shared: row.shared || row.server !== undefined || row.type === 'cephfs',
      encrypted: Boolean(row['encryption-key']),
    }))
    .sort((a, b) => a.id.localeCompare(b.id, 'en'));
}

function locationSettings(row: z.output<typeof StorageConfigAnswer>[number]): Record<string, string> {
  const settings: Record<string, string> = {};
  for (const key of StorageLocation.keyof().options) {
    const value = row[key];
    if (value) settings[key] = value;
  }
  return settings;
}

type Rows = Readonly<z.output<typeof StorageContentAnswer>>;

export function templatesFrom(storage: string, rows: Rows): readonly CtTemplate[] {
  return rows
    .filter((row) => row.volid.includes(':vztmpl/'))
    .map(({ volid }) => ({
      volid,
      storage,
      name: templateName(volid.slice(volid.indexOf('/') + 1)),
    }));
}

const templateName = (file: string): string => file.replace(/\.tar(\.(gz|xz|zst|bz2))?$|\.tgz$/, '');

export const offeredTemplateFrom = ({
  template,
  location = '',
}: z.output<typeof AppliancesAnswer>[number]): OfferedTemplate => ({
  file: template,
  name: templateName(template),
  from: URL.parse(location)?.hostname ?? 'its makers',
});
