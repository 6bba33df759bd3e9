import { lstatSync, readFileSync, readlinkSync, type Stats } from 'node:fs';
import { packTar, type TarEntry } from 'modern-tar';
import { isFileDamaged } from '../cluster/backups.ts';
import type { SimulatedVolume } from '../cluster/state.ts';
import { hostPath, joinRelative, listFolderNames } from '../disks/tree.ts';
import { simulatedOwnerOf } from '../node-program/file-versions.ts';

/** A folder of a container's backup as `proxmox-file-restore` packs it, with the faults of version 4.1. */

const BLOCK_BYTES = 512;

function* walk(root: string, path: string): Generator<{ path: string; stat: Stats }> {
  const stat = lstatSync(hostPath(root, path));
  if (path !== '') yield { path, stat };
  if (stat.isDirectory()) for (const name of listFolderNames(root, path)) yield* walk(root, joinRelative(path, name));
}

/** An archive holds a file under the first of its names. Each later name is a hard link, of type `h`. */
export function archivedTypeOf(root: string, path: string, stat: Stats): 'd' | 'l' | 'p' | 'h' | 'f' {
  if (stat.isDirectory()) return 'd';
  if (stat.isSymbolicLink()) return 'l';
  if (stat.isFIFO()) return 'p';
  if (stat.nlink === 1) return 'f';
  return [...walk(root, '')].find((entry) => entry.stat.ino === stat.ino)?.path === path ? 'f' : 'h';
}

const TAR_TYPES = { d: 'directory', l: 'symlink', p: 'fifo', h: 'file', f: 'file' } as const;

/**
 * The tar stops without a message at a damaged file or a hard link. In a folder directly below `/`, a hard link comes
 * as an empty file instead.
 */
export async function packBackupFolder(backup: SimulatedVolume, root: string, folder: string): Promise<Uint8Array> {
  const nameStart = folder.lastIndexOf('/') + 1;
  const entries: TarEntry[] = [];
  const cutShort = async (lostBlocks: number) => (await packTar(entries)).subarray(0, -(2 + lostBlocks) * BLOCK_BYTES);
  for (const { path, stat } of walk(root, folder)) {
    const type = archivedTypeOf(root, path, stat);
    if (type === 'h' && nameStart > 0) return cutShort(0);
    const body = type === 'f' ? readFileSync(hostPath(root, path)) : Buffer.alloc(0);
    const header = {
      name: Buffer.from(path.slice(nameStart), 'latin1').toString(),
      type: TAR_TYPES[type],
      size: body.length,
      mode: stat.mode & 0o7777,
      mtime: stat.mtime,
      linkname: type === 'l' ? readlinkSync(hostPath(root, path)) : '',
      ...simulatedOwnerOf(root, path),
    };
    entries.push(body.length > 0 ? { header, body } : { header });
    if (body.length > 0 && isFileDamaged(backup, path)) return cutShort(Math.ceil(body.length / BLOCK_BYTES));
  }
  return packTar(entries);
}
