import type { ClusterReader, Guest } from '../cluster/cluster.ts';
import { unlessFailed } from '../failure.ts';
import { isSameVolume } from '../pve/volume-use.ts';
import { judgeOldDisk, type OldDisk } from './judge.ts';
import { readLastBackup } from './read.ts';

/** Judges disks on a node whose number no guest has. `destroyedAt` is the last known destroy of it, in epoch seconds. */
export async function judgeGuestlessDisks(
  place: Pick<Guest, 'vmid' | 'node'>,
  volids: readonly string[],
  destroyedAt: number | undefined,
  reader: Pick<ClusterReader, 'backups' | 'backupGuest'>,
): Promise<readonly OldDisk[]> {
  const { vmid, node } = place;
  const backup = await readLastBackup(place, reader);
  if (typeof backup === 'string')
    return volids.map((volid) =>
      judgeOldDisk({ volid, vmid, wasDestroyed: destroyedAt !== undefined, lastBackup: backup }),
    );
  // A later backup is that of a later guest with this number.
  const wasDestroyed = destroyedAt !== undefined && destroyedAt >= backup.at;
  const archived = wasDestroyed ? undefined : await unlessFailed(() => reader.backupGuest(node, backup.volid));
  const leftOut = archived?.setup.volumes.filter(({ notBackedUp }) => notBackedUp) ?? [];
  return volids.map((volid) => {
    const isLeftOut = leftOut.some((volume) => isSameVolume(volume.volid, volid));
    return judgeOldDisk({ volid, vmid, wasDestroyed, lastBackup: isLeftOut ? 'none' : backup.at });
  });
}
