import { mayBeIntactBackup } from '../../../src/core/backups/usable-backups.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import { keptByTwin, keptInBackup } from '../../../src/core/chat/sole-copies.ts';
import type { Backup } from '../../../src/core/cluster/cluster.ts';
import { isOfAcceptedTwin } from '../../../src/core/twins/backup-maker.ts';

/** What a restore takes and says where the guest has a twin, whose backups stand under the same number. */

export const isOfStaleTwin = ({ twin }: Backup): boolean => twin?.data === 'stale';

/** Whether the guest of `cluster` may go on from this backup, as far as the record of twins knows. */
export const mayHaveCurrentData = (backup: Backup, cluster: string): boolean =>
  !isOfStaleTwin(backup) && !isOfAcceptedTwin(backup, cluster);

/** Each costs a call. So many reach back a night where 17 clusters share a number. */
export const MAX_OPENED = 17;

/**
 * Of the backups that a restore passes over, finds the newest that is of the guest, whichever copy has made it. If that
 * lacks current data, the newest that may have it follows. `hasItsMac` opens a backup that no record of twins explains.
 */
export async function findPassedOver(
  passed: readonly Backup[],
  cluster: string,
  hasItsMac: (backup: Backup) => Promise<boolean>,
): Promise<readonly Backup[]> {
  const found: Backup[] = [];
  let opened = 0;
  for (const backup of passed.filter(mayBeIntactBackup).toSorted((a, b) => b.at - a.at)) {
    if (!backup.twin && (++opened > MAX_OPENED || !(await hasItsMac(backup)))) continue;
    if (mayHaveCurrentData(backup, cluster)) return [...found, backup];
    if (found.length === 0) found.push(backup);
  }
  return found;
}

export function passedOverFact(backup: Backup, cluster: string, made: string, wayToTakeIt: string): Fact {
  return {
    label: 'A newer backup is skipped',
    value: `${made}: ${describeMaker(backup, cluster)}. ${wayToTakeIt}`,
    claims: [keptInBackup({ vmid: backup.vmid, until: backup.at })],
  };
}

function describeMaker(backup: Backup, cluster: string): string {
  if (isOfStaleTwin(backup)) return 'it is of a stale copy of this guest, and lacks the work of the other copy';
  if (isOfAcceptedTwin(backup, cluster)) return 'it is of the copy that is meant to run beside this guest';
  if (backup.twin?.maker === 'here') return 'the copy of this guest in this cluster has made it';
  if (backup.twin?.maker === 'there') return 'the copy of this guest in another cluster has made it';
  return 'it has the number and MAC address of this guest, and a copy elsewhere may have made it';
}

export function doubtfulTwinFacts({ twin, vmid }: Backup): Fact[] {
  const claims = [keptByTwin({ vmid })];
  if (twin?.data === 'stale')
    return [
      {
        label: 'This backup is of a stale copy',
        value: 'it lacks what the guest has written in the other cluster',
        claims,
      },
    ];
  if (twin?.data === 'unsure')
    return [
      {
        label: 'This backup may be of a stale copy',
        value: 'the guest has two copies, and the other may have newer data',
        claims,
      },
    ];
  return [];
}
