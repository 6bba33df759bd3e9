import type { BackupFile } from '../../../src/core/backups/backups.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import type { FileFacts, FilePath, ShownFileContent } from '../../../src/core/node-program/nodes.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { decodeIfText, listBackupFolder, readBackupFile } from '../versions/backups.ts';
import type { PickedVersion } from '../versions/pick.ts';
import { listVmBackupFolder, readVmBackupFile } from '../vm/contents.ts';

/** No more of a file than this is ever read. */
const MAX_BYTES = 64 * 1024;

/** What is known of one version. A backup gives only a little of it. */
export type FileContents = Partial<FileFacts> &
  Pick<FileFacts, 'type'> &
  Partial<Pick<ShownFileContent, 'text' | 'binary' | 'target' | 'whole'>> & {
    readonly names?: readonly BackupFile[];
    /** Why Proxmox did not list a folder of a backup. */
    readonly whyNotListed?: string;
    /** Where a VM's backup has it. */
    readonly fileSystem?: string;
  };

/** Without `withContents`, nothing of the text leaves the node. */
export async function readFileVersion(
  guest: Guest,
  picked: PickedVersion,
  path: FilePath,
  withContents: boolean,
  { nodes, reader }: Pick<ReadContext, 'nodes' | 'reader'>,
): Promise<FileContents> {
  if (picked.source === 'backup') {
    const { version, inVm } = picked;
    if (inVm) {
      const file = await readVmBackupFile(inVm, withContents ? MAX_BYTES : undefined);
      return withContents && file.type === 'directory' ? withNames(file, () => listVmBackupFolder(inVm)) : file;
    }
    const facts: FileContents = { type: version.type, size: version.size, mtime: version.mtime };
    if (withContents && version.type === 'directory')
      return withNames(facts, () => listBackupFolder(version, path, { reader }));
    if (!withContents || version.type !== 'file' || (version.size ?? 0) > MAX_BYTES) return facts;
    const text = decodeIfText(await readBackupFile(version, path, { reader }, MAX_BYTES), true);
    if (text === undefined) return { ...facts, binary: true };
    return { ...facts, text, whole: true };
  }
  const { node, from } = picked;
  const volume = picked.source === 'replica' ? picked.volume : undefined;
  const stat = () => nodes.stat(node, guest.vmid, picked.path, from, volume);
  if (!withContents) return stat();
  const shown = await nodes.show(node, guest.vmid, picked.path, from, volume);
  if (shown.type !== 'directory') return shown;
  // Only stat counts the names and bytes below a folder.
  return { ...shown, ...(await stat()) };
}

async function withNames(folder: FileContents, list: () => Promise<readonly BackupFile[]>): Promise<FileContents> {
  const listed = await attempt(list);
  if ('failed' in listed) return { ...folder, whyNotListed: listed.failed };
  return { ...folder, names: listed.value.toSorted((a, b) => (a.name < b.name ? -1 : 1)) };
}
