import { posix } from 'node:path';
import type { BackupFile } from '../../../src/core/backups/backups.ts';
import { fail } from '../../../src/core/failure.ts';
import { visibleLine } from '../../../src/core/text/untrusted.ts';
import { decodeIfText } from '../versions/backups.ts';
import { fileSystemName } from './file-systems.ts';
import type { VmBackupFile } from './open.ts';

export const octalMode = (mode: number): string => mode.toString(8).padStart(4, '0');

const READABLE_BY_ALL = 0o004;

/** Describes a file in a VM's backup. With a `limit`, a file of at most so many bytes comes with its text. */
export async function readVmBackupFile(file: VmBackupFile, limit: number | undefined) {
  const { entry, fileSystem, opened, owner, path } = file;
  const { type, size = 0, mtime } = entry;
  const place = { fileSystem: fileSystemName(fileSystem), sharers: possiblePaths(path) };
  if (!owner) return { ...place, type, size, mtime };
  if (owner.target !== undefined) return { ...place, type: 'symlink', target: owner.target };
  const facts = { ...place, type, size, mtime, uid: owner.uid, gid: owner.gid, mode: octalMode(owner.mode) };
  if (limit === undefined || size > limit) return facts;
  await assertNoLinkAbove(file);
  const text = decodeIfText(await opened.read(fileSystem.path + path, size), true);
  return text === undefined ? { ...facts, binary: true } : { ...facts, text, whole: true };
}

/** Proxmox would follow a link at the end of the path too, so the check begins below the folder. */
export async function listVmBackupFolder(folder: VmBackupFile): Promise<readonly BackupFile[]> {
  await assertNoLinkAbove({ ...folder, path: posix.join(folder.path, 'name') });
  return folder.opened.list(folder.fileSystem.path + folder.path);
}

/** The file system may have been mounted elsewhere than the asker says. A secret under any of these paths stays hidden. */
export function possiblePaths(path: string): readonly { readonly path: string }[] {
  const inSubvolume = path.replace(/^\/[^/]+(?=\/)/, '');
  return [path, inSubvolume, `/etc${path}`, `/var${path}`].map((possible) => ({ path: possible }));
}

/**
 * Proxmox follows links in a VM's backup, so an account of the VM could give /etc/shadow a harmless path. The mode of
 * the file proves nothing: many keys are guarded only by their folder. Each check downloads the start of a folder. Those
 * at the top are the largest, and are root's to make, so they are spared for a file whose mode lets everybody read it.
 */
export async function assertNoLinkAbove({ opened, fileSystem, owner, path }: VmBackupFile): Promise<void> {
  for (let folder = posix.dirname(path); folder.length > 1; folder = posix.dirname(folder)) {
    if (posix.dirname(folder) === '/' && owner && owner.mode & READABLE_BY_ALL) return;
    const { target } = await opened.owner(fileSystem.path + folder);
    if (target === undefined) continue;
    fail('bad-input', {
      what: 'The file was not read',
      why: `In that backup, ${visibleLine(folder)} is a symbolic link to ${visibleLine(target)}`,
      next: 'use the real path',
    });
  }
}
