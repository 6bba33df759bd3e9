import { hasSafetyMark } from '../../../src/core/backups/safety-backups.ts';
import { backupClaims, describeBackupDamage, isUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Table } from '../../../src/core/chat/card.ts';
import type { Backup } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import { formatAge, formatIsoDateTime } from '../../../src/core/text/format.ts';
import { formatBackupSize } from './known-backups.ts';
import { OWNER_NOTES } from './owners.ts';

/** `leftOutDisk` is a system disk that the guest's backups leave out. Only the archives could say since when. */
export function backupsTable(backups: readonly Backup[], { clock, zone }: ReadContext, leftOutDisk?: string): Table {
  const doubtfulDiskOf = ({ isOpened, owner }: Backup) => (isOpened || owner ? undefined : leftOutDisk);
  const rows = backups.map((backup) => [
    formatIsoDateTime(toMs(backup.at), zone).slice(0, 16),
    backup.storage,
    backupNote(backup, doubtfulDiskOf(backup)),
    formatBackupSize(backup),
    formatAge(toSeconds(clock.now()) - backup.at),
  ]);
  return {
    columns: ['When', 'Storage', 'Note', 'Size', 'Age'],
    detailColumns: ['Size', 'Age'],
    rows,
    claims: backupClaims(backups.filter((backup) => isUsableBackup(backup) && !doubtfulDiskOf(backup))),
  };
}

function backupNote(backup: Backup, doubtfulDisk: string | undefined): string {
  const notes: string[] = [];
  if (backup.owner) notes.push(OWNER_NOTES[backup.owner]);
  const damage = describeBackupDamage(backup);
  if (damage) notes.push(`${backup.verified === 'unknown' ? 'may be ' : ''}damaged: ${damage}`);
  else if (backup.isUnproven) notes.push('may be damaged: not verified since damage was found');
  else if (backup.skipped) notes.push('incomplete: files were skipped');
  else if (backup.verified === 'ok') notes.push('verified');
  if (backup.missingDisk) notes.push(`without the system disk ${backup.missingDisk}`);
  else if (doubtfulDisk) notes.push(`may lack the system disk ${doubtfulDisk}`);
  if (hasSafetyMark(backup)) notes.push('safety backup');
  if (backup.protected) notes.push('protected');
  return notes.join(', ');
}
