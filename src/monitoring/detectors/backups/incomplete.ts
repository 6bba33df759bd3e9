import type { VzdumpLog } from '../../../core/pve/vzdump-log.ts';

/** The names that each backup lacks, by volid. Only its log has them, and no list of backups does. */
export type IncompleteBackups = Readonly<Record<string, readonly string[]>>;

const MAX_BACKUPS = 1000;
const MAX_NAMES = 20;

/** Adds the incomplete backups of one run. Only the client of a Backup Server skips files and succeeds. */
export function noteIncompleteBackups(
  memory: { incomplete?: IncompleteBackups },
  { command, guests }: VzdumpLog,
): void {
  for (const { archive, skipped } of guests) {
    if (!skipped || !archive || !command?.storage) continue;
    const all = { ...memory.incomplete, [`${command.storage}:backup/${archive}`]: skipped.slice(0, MAX_NAMES) };
    memory.incomplete = Object.fromEntries(Object.entries(all).slice(-MAX_BACKUPS));
  }
}
