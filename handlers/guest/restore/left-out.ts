import type { ArchivedGuest } from '../../../src/core/backups/backups.ts';
import type { GuestSetup, GuestType, RawLxcLine } from '../../../src/core/cluster/guests.ts';
import { describeMissingSystemDisk, disksOfCopy } from '../../../src/core/pve/copied-disks.ts';
import { maskRawLxcLine } from '../../../src/core/pve/raw-lxc-lines.ts';
import { diskLabel, rawLinesNotRestored } from '../../../src/core/recovery/needs-root.ts';
import type { BaseRestoreIntent } from './intent.ts';

/** A restore by a token does not bring everything back. Checks warn of that before, and the result says it again. */

/** The program of an OCI image gets its user and working folder from raw lines. Without them, it runs as root in `/`. */
export const needsInitLines = ({ rawLines = [] }: GuestSetup): boolean =>
  rawLines.some(({ key, value }) => /^lxc\.init\.(uid|gid|cwd)$/.test(key) && value !== '0' && value !== '/');

export const displayRawLines = (lines: readonly RawLxcLine[]): readonly string[] => lines.map(maskRawLxcLine);

export function rawLinesIntent({ setup }: ArchivedGuest): Pick<BaseRestoreIntent, 'rawLines' | 'needsRawLines'> {
  const rawLines = displayRawLines(rawLinesNotRestored(setup));
  if (rawLines.length === 0) return {};
  return needsInitLines(setup) ? { rawLines, needsRawLines: true } : { rawLines };
}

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
