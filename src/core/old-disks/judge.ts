import type { SetAside } from '../store/set-aside.ts';
import { isSavedAfterShutdown, type KeptContents } from './contents.ts';
import type { GoneOn } from './gone-on.ts';

/** This judge says what a disk holds that no guest uses. Every card that names or deletes such a disk asks it. */

/** A config that was set aside names the disk. */
export interface KeptDiskEvidence {
  readonly volid: string;
  readonly aside: Pick<SetAside, 'vmid' | 'type' | 'name' | 'until' | 'isNumberHeld'>;
  /** It is undefined if neither a record nor the kept config tells. */
  readonly contents: KeptContents | undefined;
  /** Where the rest of its data is: in the guest, in backups of a guest that is gone, or nowhere. */
  readonly otherCopy: 'guest' | 'backup' | 'none' | 'unknown';
  /** It is undefined if the guest is gone. */
  readonly goneOn?: GoneOn | undefined;
  /** The tasks show that the guest never ran after the restore that made these disks. It may have attached others. */
  readonly neverRan?: boolean;
  /** When the tasks show these disks restored or in use. It is undefined if they were not read. */
  readonly usedAt?: readonly number[] | undefined;
}

/** No guest has the number in the disk's name, and no config names it. */
export interface GuestlessDiskEvidence {
  readonly volid: string;
  readonly vmid: number;
  /** A task or a request shows that. A free number does not: a new installation frees all of them. */
  readonly wasDestroyed: boolean;
  /** The time of the newest backup under that number, in epoch seconds. */
  readonly lastBackup: number | 'none' | 'unknown';
}

export type OldDiskData =
  /** No backup holds this disk. */
  | { readonly kind: 'only-copy' }
  /** It is a standby's, with data of `at`. The guest went on from an older backup. */
  | { readonly kind: 'standby'; readonly at: number }
  /** It is a standby's, with data of `at`. The guest went on from a backup that is no older. */
  | { readonly kind: 'older-standby'; readonly at: number }
  /** Only what was written after `since` is nowhere else. That time may be unknown. */
  | { readonly kind: 'last-hours'; readonly since: number | undefined }
  /** The same, and the guest has not run since its restore, or is not known to have. */
  | { readonly kind: 'newest' | 'maybe-newest'; readonly since: number | undefined }
  /** A backup that followed the shutdown of its guest holds it. */
  | { readonly kind: 'saved' }
  /** Its guest has never run on it. */
  | { readonly kind: 'never-used' }
  /** Its guest has vanished, and may have written to it after its last backup. */
  | { readonly kind: 'maybe-newer'; readonly since: number }
  /** Somebody has destroyed its guest. */
  | { readonly kind: 'leftover' }
  /** It may be the only copy. */
  | { readonly kind: 'unknown' };

export interface OldDisk {
  readonly volid: string;
  /** Whose it was. */
  readonly vmid: number;
  readonly name?: string;
  readonly type?: SetAside['type'];
  /** The guest ran on it until then, in epoch seconds. */
  readonly until?: number | undefined;
  readonly holds: OldDiskData;
  /** A ZFS copy has some of its last hours too. */
  readonly isCopied?: true;
}

export function judgeOldDisk(evidence: KeptDiskEvidence | GuestlessDiskEvidence): OldDisk {
  const { volid } = evidence;
  if (!('aside' in evidence)) return { volid, vmid: evidence.vmid, holds: dataOfGuestlessDisk(evidence) };
  const { vmid, type, name } = evidence.aside;
  return {
    volid,
    vmid,
    type,
    name,
    until: endOfData(evidence),
    holds: dataOfKeptDisk(evidence),
    ...(evidence.contents?.isCopied && { isCopied: true }),
  };
}

/**
 * Nothing shows where the data of a twin came from, or whether a standby has run since its last copy. A twin's tasks do
 * not tell: many a standby got its config from a restore, or was started for a test, and a ZFS job leaves no task.
 */
function isUnaccounted({ contents, usedAt }: KeptDiskEvidence): boolean {
  if (contents?.olderStandbyAt !== undefined) return usedAt === undefined;
  return contents?.mayBeStandby === true;
}

/** The time of an older standby's last copy, unless it has run since. */
function timeOfIdleStandby({ contents, usedAt }: KeptDiskEvidence): number | undefined {
  const sentAt = contents?.olderStandbyAt;
  return sentAt !== undefined && usedAt?.every((at) => at < sentAt) ? sentAt : undefined;
}

function endOfData(evidence: KeptDiskEvidence): number | undefined {
  return isUnaccounted(evidence) ? undefined : (timeOfIdleStandby(evidence) ?? evidence.aside.until);
}

function dataOfKeptDisk(evidence: KeptDiskEvidence): OldDiskData {
  const { volid, aside, contents, otherCopy, goneOn, neverRan } = evidence;
  if (contents?.standbyAt !== undefined) return { kind: 'standby', at: contents.standbyAt };
  if (contents?.unsaved.includes(volid) && !contents.isNeverUsed) return { kind: 'only-copy' };
  if (otherCopy === 'none') return { kind: 'only-copy' };
  const isSaved = isSavedAfterShutdown(aside, contents);
  // The guest has arrived in another cluster, from the backup that followed its shutdown or from a later one.
  if (aside.isNumberHeld && isSaved && contents?.hasGoneOn) return { kind: 'saved' };
  if (otherCopy === 'unknown') return { kind: 'unknown' };
  // No restore has shown yet that the backup can be read.
  if (aside.isNumberHeld) return { kind: 'unknown' };
  if (!contents || isUnaccounted(evidence)) return { kind: 'unknown' };
  const sentAt = timeOfIdleStandby(evidence);
  if (sentAt !== undefined) return { kind: 'older-standby', at: sentAt };
  if (isSaved) return { kind: 'saved' };
  if (contents.isNeverUsed || neverRan) return { kind: 'never-used' };
  const { since } = contents;
  if (goneOn === 'no') return { kind: 'newest', since };
  return { kind: goneOn === 'unknown' ? 'maybe-newest' : 'last-hours', since };
}

function dataOfGuestlessDisk({ wasDestroyed, lastBackup }: GuestlessDiskEvidence): OldDiskData {
  if (wasDestroyed) return { kind: 'leftover' };
  if (lastBackup === 'none') return { kind: 'only-copy' };
  if (lastBackup === 'unknown') return { kind: 'unknown' };
  return { kind: 'maybe-newer', since: lastBackup };
}

/** Nothing that its guest wrote is only there. */
export const hasNothingOfItsOwn = ({ holds }: OldDisk): boolean =>
  ['saved', 'never-used', 'older-standby'].includes(holds.kind);

/**
 * Whether a card may have a line or a button that deletes these disks of one config. The way back to an only copy needs
 * the other disks too, so they stay with it.
 */
export const mayOfferDeletion = (disks: readonly OldDisk[]): boolean =>
  disks.every(({ holds }) => ['last-hours', 'older-standby', 'saved', 'never-used', 'leftover'].includes(holds.kind));
