import { mayBeIntactBackup } from '../../../src/core/backups/usable-backups.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { Backup } from '../../../src/core/cluster/cluster.ts';

/** What a restore takes and says where the guest has a twin, whose backups stand under the same number. */

export const isOfStaleTwin = ({ twin }: Backup): boolean => twin?.data === 'stale';

/** `newer` are the guest's backups after the one that is restored. A twin that is not stale comes first. */
export function findNewerTwinBackup(newer: readonly Backup[]): Backup | undefined {
  const ofTwins = newer
    .filter((backup) => backup.twin !== undefined && mayBeIntactBackup(backup))
    .filter((backup) => backup.twin?.maker !== 'here' || isOfStaleTwin(backup))
    .toSorted((a, b) => b.at - a.at);
  return ofTwins.find((backup) => !isOfStaleTwin(backup)) ?? ofTwins[0];
}

export function skippedTwinBackupFact(backup: Backup, made: string): Fact {
  let whose = 'the copy of this guest in another cluster has made it';
  if (backup.twin?.maker === 'unknown') whose = 'the copy of this guest in another cluster may have made it';
  if (isOfStaleTwin(backup)) whose = 'it is of a stale copy of this guest, and lacks the work of the other copy';
  return { label: 'A newer backup is skipped', value: `${made}: ${whose}. To take it, add from:${backup.volid}` };
}

export function doubtfulTwinFacts({ twin }: Backup): Fact[] {
  if (twin?.data === 'stale')
    return [
      { label: 'This backup is of a stale copy', value: 'it lacks what the guest has written in the other cluster' },
    ];
  if (twin?.data === 'unsure')
    return [
      {
        label: 'This backup may be of a stale copy',
        value: 'the guest has two copies, and the other may have newer data',
      },
    ];
  return [];
}
