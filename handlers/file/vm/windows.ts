import { newestUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import type { FilePath } from '../../../src/core/node-program/nodes.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { WINDOWS_PATH } from '../../../src/core/text/windows-path.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { refuseForObstacle } from '../restore/obstacles.ts';
import { listPbsBackups } from '../versions/backups.ts';
import { listOtherBackups, restoreAsCopy } from './alternatives.ts';

/** The bot reads and restores no files of Windows. For such a path, this throws with the way that works. */
export async function assertNoWindowsPath(
  guest: Guest,
  path: FilePath,
  context: Pick<ReadContext, 'reader'>,
): Promise<void> {
  if (!('path' in path) || !WINDOWS_PATH.test(path.path)) return;
  if (guest.type === 'lxc')
    throwRefusal('bad-input', {
      why: `That is a path of Windows, and ${guestLabel(guest)} is a Linux container`,
      next: 'name the VM that has the file, or write a path that begins with /',
    });
  const listed = await attempt(() => Promise.all([listPbsBackups(guest, context), listOtherBackups(guest, context)]));
  const [onServer = [], files = []] = answerOf(listed) ?? [];
  const why = 'Bascule does not read or restore files of Windows';
  const file = newestUsableBackup(files);
  if (onServer.length === 0 && file) {
    const lack = 'File Restore in Proxmox needs a Backup Server, where no backup of this VM was found';
    refuseForObstacle({ why: `${why}. ${lack}`, ...restoreAsCopy(guest, file) });
  }
  const storage = onServer[0] ? `storage ${onServer[0].storage}` : 'the storage of a Backup Server';
  const next = `download it in Proxmox: ${guestLabel(guest)} → Backup → ${storage} → the backup → File Restore`;
  refuseForObstacle({ why, next });
}
