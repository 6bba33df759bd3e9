import { parseStamp } from '../plans/placeholders.ts';

/**
 * The end of a snapshot is a line of its description. So it moves with the guest, shows in Proxmox and outlives the
 * store, and a namesake lacks it. The line is a released format. `notes:` cannot imitate it, since it refuses `bascule:`.
 */
export const SNAPSHOT_END_LINE = /^Bascule: to be deleted after (\d{8}T\d{6}Z)$\n?/m;

/** `stamp` may be a placeholder that the run fills in. */
export const snapshotEndLine = (stamp: string): string => `Bascule: to be deleted after ${stamp}\n`;

/** Returns epoch milliseconds, or undefined for a snapshot that is kept until somebody deletes it. */
export function endOfSnapshot({ description = '' }: { readonly description?: string | undefined }): number | undefined {
  const end = parseStamp(SNAPSHOT_END_LINE.exec(description)?.[1] ?? '');
  return Number.isNaN(end) ? undefined : end;
}

/** Without a stamp, the end is taken away. */
export const withSnapshotEnd = (description: string, stamp: string | undefined): string =>
  description.replace(SNAPSHOT_END_LINE, () => (stamp === undefined ? '' : snapshotEndLine(stamp)));
