import type { Backup, Guest } from '../../../src/core/cluster.ts';
import type { ReadContext } from '../../../src/core/command.ts';
import type { FilePath } from '../../../src/core/nodes.ts';
import { countOf } from '../../../src/core/text/format.ts';
import { tokenCannotSeeBackups } from '../../backup/inventory/token-rights.ts';
import { findVolumeOfPath, findVzdumpObstacle } from '../restore/obstacles.ts';
import { type BackupFileVersions, isVzdumpFile, nodeForBackupQueries, unopenedBackup } from './backups.ts';

/** A vzdump file has no index, so these functions list a container's files of that kind without opening any. */

type Sources = Pick<ReadContext, 'reader' | 'nodes'>;

/** The newest comes first. */
export async function listVzdumpFiles(guest: Guest, sources: Sources): Promise<readonly Backup[]> {
  if (guest.type !== 'lxc') return [];
  const backups = await sources.reader.backups({ vmid: guest.vmid, node: await nodeForBackupQueries(guest, sources) });
  return backups.filter(({ volid }) => isVzdumpFile(volid));
}

export async function findVzdumpVersions(
  guest: Guest,
  path: FilePath,
  sources: Sources,
): Promise<Pick<BackupFileVersions, 'versions' | 'missing'>> {
  const [files, missing] = await Promise.all([listVzdumpFiles(guest, sources), unlistedStorageLines(guest, sources)]);
  if (files.length === 0) return { versions: [], missing };
  const leftOut = (why: string) => ({
    versions: [],
    missing: [...missing, `${countOf(files.length, 'vzdump file')}. ${why}`],
  });
  const volume = await findVolumeOfPath(guest, path, sources);
  if (volume?.notBackedUp) return leftOut(`The path is on ${volume.key}, which backups leave out`);
  const obstacle = await findVzdumpObstacle(guest, sources);
  if (obstacle) return leftOut(`${obstacle.why}; ${obstacle.next}`);
  return { versions: files.map((file) => unopenedBackup(file, guest.node)), missing };
}

/** A storage that is offline or closed to the token lists nothing. That must not read as if it had no backups. */
export async function unlistedStorageLines(guest: Guest, sources: Sources): Promise<string[]> {
  const { reader } = sources;
  const node = await nodeForBackupQueries(guest, sources);
  const [storages, backups] = await Promise.all([reader.storages(node), reader.backups({ vmid: guest.vmid, node })]);
  const lines: string[] = [];
  for (const { id, active, type } of storages.filter(
    ({ content, disabled }) => !disabled && content.includes('backup'),
  )) {
    if (!active) lines.push(`backups on ${id}: the storage is offline`);
    // Most tokens may open only the storages that backups go to, so the others matter only when none was found.
    else if (type !== 'pbs' && backups.length === 0 && (await tokenCannotSeeBackups(reader, id)))
      lines.push(`backups on ${id}: the bot's token may not open them`);
  }
  return lines;
}
