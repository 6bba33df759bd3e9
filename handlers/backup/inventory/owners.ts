import { guestTypeOfBackup, matchArchive, type OtherOwner } from '../../../src/core/backups/backup-owner.ts';
import { isIntactBackup, newestUsableBackup } from '../../../src/core/backups/usable-backups.ts';
import type { Backup, ClusterReader } from '../../../src/core/cluster/cluster.ts';
import { disksOfCopy } from '../../../src/core/pve/copied-disks.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';

/** This file is about backups that are not known to be this cluster's, or intact. Its texts name no other cluster and no guest of one. */

export const OWNER_NOTES: Readonly<Record<OtherOwner, string>> = {
  'another-cluster': 'of another cluster',
  'earlier-guest': 'of an earlier guest',
  unknown: 'owner unknown',
};

export const isOfAnotherCluster = ({ owner }: Pick<Backup, 'owner'>): boolean => owner === 'another-cluster';

export const withoutOtherClusters = (backups: readonly Backup[]): readonly Backup[] =>
  backups.filter((backup) => !isOfAnotherCluster(backup));

/** Where the notes leave open whose a backup is, the network card in it may show that it is of this cluster's guest. */
export async function confirmOwner(backup: Backup, node: string, reader: ClusterReader): Promise<Backup> {
  // Twins have the same network card.
  if (backup.owner !== 'unknown' || backup.twin?.maker === 'unknown') return backup;
  const guest = (await reader.guests()).find(({ vmid }) => vmid === backup.vmid);
  if (!guest) return backup;
  const read = await attempt(() => Promise.all([reader.backupGuest(node, backup.volid), reader.guestDetail(guest)]));
  if ('failed' in read) return backup;
  return matchArchive(...read.value) === 'same' ? { ...backup, owner: undefined } : backup;
}

/** Each costs a call, and Proxmox opens the archive for it. */
export const MAX_CONFIRMED = 6;

/** Opens the first few of a guest's backups whose owner is unknown, and the first `count` of a VM. The newest comes first. */
export async function confirmNewestOwners(backups: readonly Backup[], node: string, reader: ClusterReader, count = 1) {
  const asked = new Set(backups.filter(({ owner }) => owner === 'unknown').slice(0, MAX_CONFIRMED));
  const confirm = async (backup: Backup, index: number): Promise<Backup> => {
    const owned = asked.has(backup) ? await confirmOwner(backup, node, reader) : backup;
    if (index >= count || guestTypeOfBackup(backup.volid) !== 'qemu') return owned;
    const archived = answerOf(await attempt(() => reader.backupGuest(node, backup.volid)));
    if (!archived) return owned;
    return { ...owned, isOpened: true, missingDisk: disksOfCopy('backup', archived.setup).missingDisk };
  };
  const confirmed = await Promise.all(backups.map(confirm));
  // What the oldest opened one lacks is presumed to be missing in the older ones too.
  const missingDisk = confirmed[count - 1]?.missingDisk;
  return confirmed.map((backup, index) => (missingDisk && index >= count ? { ...backup, missingDisk } : backup));
}

/** Finds a backup that would be the guest's last one, if only it were known to be its own. */
export function findNewerOfUnknownOwner(backups: readonly Backup[]): Backup | undefined {
  const ownAt = newestUsableBackup(backups)?.at ?? 0;
  const newer = backups.filter((backup) => backup.owner === 'unknown' && isIntactBackup(backup) && backup.at > ownAt);
  return newer.toSorted((a, b) => b.at - a.at)[0];
}

/** A guest of another cluster may have the same name too, and then only the cluster in the notes says whose a backup is. */
export async function clusterForNotes(vmid: number, reader: ClusterReader): Promise<string | undefined> {
  return (await reader.sharedVmids?.())?.storageByVmid.has(vmid) ? reader.name : undefined;
}

export const describeUnknownOwner = ({ storage }: Backup): string =>
  `the newest on ${storage} may be of another cluster's guest`;

/** Whether a backup that is made there now would be unproven. `backups` are the guest's. */
export async function hasLostChunks(storage: string, backups: readonly Backup[], reader: ClusterReader) {
  return buildsOnDoubtfulBackup(storage, backups) || (await reader.storagesWithLostChunks?.())?.includes(storage);
}

export function buildsOnDoubtfulBackup(storage: string, backups: readonly Backup[]): boolean {
  const stored = backups.filter((backup) => backup.storage === storage).sort((a, b) => b.at - a.at);
  const base = stored.find(({ verified }) => verified !== 'failed');
  return base ? base.isUnproven === true : stored.length > 0;
}
