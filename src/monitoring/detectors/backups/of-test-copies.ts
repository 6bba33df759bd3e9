import { worded } from '../../../core/alerts/advice.ts';
import type { DetectedNews } from '../../../core/alerts/news.ts';
import { HOUR } from '../../../core/basics/time-units.ts';
import { vmidOfBackupRow } from '../../../core/pve/answers/storage.ts';
import { runInOneGo } from '../../../core/waiting/give-way.ts';
import type { Detector } from '../../detection/detector.ts';
import { copiesBetween } from '../../detection/test-copies.ts';
import { ARCHIVE_LIST_PATH } from '../../systems/backups/memory.ts';
import { archiveRows } from './archives.ts';

/** No job prunes the backup that it has made of a test's copy, so each daily report names it until it is deleted. */

interface Memory {
  /** By volid, the list that showed the backup, and when it was last noted in epoch seconds. */
  found: Record<string, { endpoint: string; notedAt: number }>;
}

const NOTE_EVERY = 12 * HOUR;

export const backupsOfTestCopiesDetector: Detector<Memory> = {
  name: 'backups of test copies',
  initialMemory: { found: {} },
  readsEndpoint: (endpoint) => ARCHIVE_LIST_PATH.test(endpoint),
  readAnswer({ found }, { endpoint, status, data, at }, { testCopies = [] }) {
    if (status !== 200 || !Array.isArray(data) || testCopies.length + Object.keys(found).length === 0) return [];
    const listed = runInOneGo(archiveRows.inSteps(data)).filter(
      (row) =>
        row.volid in found ||
        copiesBetween(testCopies, row.ctime, row.ctime).some(({ vmid }) => vmid === vmidOfBackupRow(row)),
    );
    for (const [volid, seen] of Object.entries(found))
      if (seen.endpoint === endpoint && !listed.some((row) => row.volid === volid)) delete found[volid];
    return listed.flatMap(({ volid }): DetectedNews[] => {
      if (Math.abs(at - (found[volid]?.notedAt ?? -Infinity)) < NOTE_EVERY) return [];
      found[volid] = { endpoint, notedAt: at };
      const words = worded(`Left to do: a job has backed up the copy of a backup test. Delete ${volid} in Proxmox`);
      return [
        { kind: 'backup-of-test-copy', severity: 'info', phase: 'note', incident: `test-copy/${volid}`, at, ...words },
      ];
    });
  },
};
