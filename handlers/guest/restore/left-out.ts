import type { ArchivedDisk, ArchivedGuest } from '../../../src/core/backups/backups.ts';
import type { GuestSetup, GuestType, RawLxcLine } from '../../../src/core/cluster/guests.ts';
import { describeMissingSystemDisk, disksOfCopy } from '../../../src/core/pve/copied-disks.ts';
import { maskRawLxcLine } from '../../../src/core/pve/raw-lxc-lines.ts';
import type { BaseRestoreIntent } from './intent.ts';

/** A restore by a token does not bring everything back. Checks warn of that before, and the result says it again. */

/** Proxmox reads `lxc.environment.runtime` as the setting `env`, which it does restore (pve-container 6.1, source). */
export const rawLinesNotRestored = (setup: GuestSetup | undefined): readonly RawLxcLine[] =>
  (setup?.rawLines ?? []).filter(({ key }) => key !== 'lxc.environment.runtime');

export function rawLinesAddedSince(current: GuestSetup | undefined, archived: GuestSetup): readonly RawLxcLine[] {
  const isInBackup = ({ key, value }: RawLxcLine) =>
    archived.rawLines?.some((line) => line.key === key && line.value === value);
  return rawLinesNotRestored(current).filter((line) => !isInBackup(line));
}

/** The program of an OCI image gets its user and working folder from raw lines. Without them, it runs as root in `/`. */
export const needsInitLines = ({ rawLines = [] }: GuestSetup): boolean =>
  rawLines.some(({ key, value }) => /^lxc\.init\.(uid|gid|cwd)$/.test(key) && value !== '0' && value !== '/');

export const ID_MAP_LINE = /^lxc\.id_?map\b/;

export const displayRawLines = (lines: readonly RawLxcLine[]): readonly string[] => lines.map(maskRawLxcLine);

export function rawLinesIntent({ setup }: ArchivedGuest): Pick<BaseRestoreIntent, 'rawLines' | 'needsRawLines'> {
  const rawLines = displayRawLines(rawLinesNotRestored(setup));
  if (rawLines.length === 0) return {};
  return needsInitLines(setup) ? { rawLines, needsRawLines: true } : { rawLines };
}

/** Gives a text such as `lxc.idmap (4 lines), lxc.mount.entry`. */
export function summarizeRawLineKeys(shown: readonly string[]): string {
  const byKey = Map.groupBy(shown, (line) => line.slice(0, line.indexOf(':')));
  return [...byKey].map(([key, { length }]) => (length > 1 ? `${key} (${length} lines)` : key)).join(', ');
}

export const diskLabel = ({ key, mountpoint }: Pick<ArchivedDisk, 'key' | 'mountpoint'>): string =>
  mountpoint ? `${key} ${mountpoint}` : key;

/** Disks whose data the backup does not hold: a container gets them empty, a VM not at all, unless their key is `kept`. */
export function lackingDisks(
  { disks, setup }: ArchivedGuest,
  kept: readonly string[] = [],
): { empty: readonly string[]; missingDisk?: string } {
  const empty = disks
    .filter(({ key, storage, held }) => storage !== undefined && !held && !kept.includes(key))
    .map(diskLabel);
  const { missingDisk } = disksOfCopy('backup', setup);
  return missingDisk && !kept.includes(missingDisk) ? { empty, missingDisk } : { empty };
}

/** Of a disk of the node that a VM's backup holds, Proxmox makes a disk like any other (qemu-server 9.2, source). */
export const nodePathsNotRestored = (type: GuestType, { disks }: ArchivedGuest): readonly string[] =>
  disks.filter(({ storage, held }) => storage === undefined && (type === 'lxc' || !held)).map(diskLabel);

export function emptyDisksLines(type: GuestType, { empty = [], missingDisk }: Partial<BaseRestoreIntent>): string[] {
  const noStart = missingDisk ? [describeMissingSystemDisk('backup', missingDisk)] : [];
  if (empty.length === 0) return noStart;
  const state = type === 'lxc' ? 'empty' : 'missing';
  return [...noStart, `These disks are not in the backup, so they are ${state} after the restore: ${empty.join(', ')}`];
}

export function nodePathsNotRestoredLines(type: GuestType, paths: readonly string[]): readonly string[] {
  if (paths.length === 0) return [];
  const kind = type === 'lxc' ? 'Bind mounts' : 'Disks of the node';
  return [`${kind} that the copy lacks: ${paths.join(', ')}`];
}
