import { guestTypeOfBackup } from '../../core/backups/backup-owner.ts';
import { isUsableBackup } from '../../core/backups/usable-backups.ts';
import { toMs } from '../../core/basics/time-units.ts';
import type { CompletionChoice, CompletionQuery } from '../../core/chat/chat.ts';
import type { VisibleCluster } from '../../core/cluster/cluster.ts';
import { Failed } from '../../core/failure.ts';
import { formatIsoDateTime } from '../../core/text/format.ts';

/** Suggests the times of a guest's backups, the newest first. */
export async function suggestBackups(
  { options }: CompletionQuery,
  reader: VisibleCluster,
  zone: string,
): Promise<readonly CompletionChoice[]> {
  const times = (await backupTimes(options['vmid'], reader)).map((at) =>
    formatIsoDateTime(toMs(at), zone).slice(0, 16),
  );
  const values = new Set(['latest', ...times]);
  return [...values].map((value) => ({ label: value, value }));
}

/** A guest that was destroyed, or whose node is down, can still be restored. The plan then says which backups there are. */
async function backupTimes(typedGuest: string | undefined, reader: VisibleCluster): Promise<readonly number[]> {
  if (typedGuest === undefined) return [];
  try {
    const guest = await reader.findGuest(typedGuest);
    const usable = (await reader.backups(guest)).found.filter(
      (backup) => isUsableBackup(backup) && guestTypeOfBackup(backup.volid) === guest.type,
    );
    return usable.map(({ at }) => at).sort((a, b) => b - a);
  } catch (error) {
    if (error instanceof Failed) return [];
    throw error;
  }
}
