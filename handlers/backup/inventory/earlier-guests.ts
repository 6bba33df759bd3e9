import type { ShownOutcome } from '../../../src/core/alerts/outcome.ts';
import { isOwnBackup, matchArchive, notesMention } from '../../../src/core/backups/backup-owner.ts';
import type { Backup, ClusterReader, Guest, GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';

/** Proxmox gives the number of a destroyed guest to the next one, and then lists the old backups as the new guest's. */

/** Opens `suspect`. If that is an earlier guest's, so are the `backups` before it, unless their notes say otherwise. */
export async function markEarlierGuest(
  backups: readonly Backup[],
  suspect: Backup,
  guest: GuestDetail,
  reader: ClusterReader,
): Promise<readonly Backup[]> {
  if (!(await isOfEarlierGuest(suspect, guest, reader))) return backups;
  const isAlike = ({ at, notes }: Backup) =>
    at <= suspect.at && (notes === suspect.notes || !notesMention(notes, guest.name));
  return backups.map((one) => (isOwnBackup(one) && isAlike(one) ? { ...one, owner: 'earlier-guest' } : one));
}

/** Where the archive leaves it open, as for a guest that was rebuilt under its old name, the guest's age decides. */
export async function isOfEarlierGuest({ at, notes, volid }: Backup, guest: GuestDetail, reader: ClusterReader) {
  // A failed restore leaves a guest without name and disks, which no archive matches.
  if (guest.volumes.length === 0) return false;
  const archived = await unlessFailed(() => reader.backupGuest(guest.node, volid));
  const match = archived && matchArchive(archived, guest);
  const isOpen = match ? match === 'name-only' : !notesMention(notes, guest.name);
  if (!isOpen) return match === 'other';
  return ((await unlessFailed(() => reader.guestCreatedAt(guest, at))) ?? guest.createdAt ?? 0) > at;
}

/** Proxmox opens an archive for each. */
const MAX_SUSPECTS = 30;

/**
 * For cards that only list backups. They open one only where its notes lack the guest's name, or monitoring does not
 * count it. They look at the newest `depth` backups of a guest on each storage.
 */
export async function markEarlierGuests(
  backups: readonly Backup[],
  guests: readonly (Guest & Pick<GuestDetail, 'createdAt'>)[],
  reader: ClusterReader,
  outcomes: readonly ShownOutcome[],
  depth = 1,
): Promise<readonly Backup[]> {
  const judged = outcomes.filter((one) => one.question === 'backup' && one.state !== 'unknown' && !one.isAccepted);
  const uncounted = new Set(judged.filter((one) => !one.lastSuccessAt).map(({ guest }) => guest?.vmid));
  const byGuest = new Map<number, readonly Backup[]>(Map.groupBy(backups, ({ vmid }) => vmid));
  // A job with notes such as `nightly` would make every guest a suspect.
  const nameless = (await unlessFailed(() => reader.backupJobs()))?.filter((job) => job.hasNamelessNotes) ?? [];
  const suspects = guests.flatMap((guest) => {
    const lacksName = ({ notes, storage }: Backup) =>
      notes && !notesMention(notes, guest.name) && !nameless.some((job) => job.storage === storage);
    const isSuspect = (one: Backup) => uncounted.has(guest.vmid) || one.at < (guest.createdAt ?? 0) || lacksName(one);
    const own = (byGuest.get(guest.vmid) ?? []).filter(isOwnBackup).sort((a, b) => b.at - a.at);
    const byStorage = [...Map.groupBy(own, ({ storage }) => storage).values()];
    const found = byStorage.flatMap((stored) => stored.slice(0, depth).find(isSuspect) ?? []);
    return found.length > 0 && guest.status !== 'unknown' ? { guest, found } : [];
  });
  await mapWithLimit(suspects.slice(-MAX_SUSPECTS), async ({ guest, found }) => {
    const detail = await unlessFailed(() => reader.guestDetailFromConfig(guest));
    if (!detail) return;
    for (const suspect of found)
      byGuest.set(guest.vmid, await markEarlierGuest(byGuest.get(guest.vmid) ?? [], suspect, detail, reader));
  });
  return [...byGuest.values()].flat();
}
