import { z } from 'zod';
import type { ArchivedGuest, Backup } from '../backups/backups.ts';
import { backupShortfalls } from '../backups/shortfalls.ts';
import type { Volume } from '../cluster/guests.ts';
import { recordStep } from '../operations/record.ts';
import type { PlannedStep } from '../plans/plan.ts';
import { guestLabel } from '../pve/guest-label.ts';
import { isCdOrCloudInit } from '../pve/volumes.ts';
import { type KeptRecords, parseRecord } from '../store/kept-records.ts';
import { type SetAside, setAsideKey } from '../store/set-aside.ts';

/** What the disks of a config that was set aside hold. The key is that of its record, which takes no further fields. */
export const KEPT_CONTENTS_RECORDS = 'kept-contents';

const keptContentsSchema = z.object({
  /** The guest went on from its state of this time, in epoch seconds. What came later is only on the kept disks. */
  since: z.number().optional(),
  /** The volids of the kept disks that no backup holds. */
  unsaved: z.array(z.string()).readonly(),
  /** What the restored guest lacks, such as `mp0 /srv`. It goes once the guest has run all the same. */
  lacks: z.array(z.string()).readonly().optional(),
  /** The recovery has told HA to ignore the guest. It goes once HA manages the guest again. */
  isIgnoredByHa: z.boolean().optional(),
  /** The guest has run on other disks since, or was restored from a backup that is not older than the kept ones. */
  hasGoneOn: z.boolean().optional(),
  /** A restore has made the kept disks, and the guest went back to its earlier ones without having run on them. */
  isNeverUsed: z.boolean().optional(),
  /** They are a standby's, and have the guest's data of this time, which is newer than the backup that was restored. */
  standbyAt: z.number().optional(),
  /** They are a standby's, whose last copy is of this time, and no newer than the backup that was restored. */
  olderStandbyAt: z.number().optional(),
  /** They are a twin's, and a ZFS job may have written to them unseen. */
  mayBeStandby: z.boolean().optional(),
  /** A ZFS copy has some of what came after `since`. */
  isCopied: z.boolean().optional(),
});
export type KeptContents = z.infer<typeof keptContentsSchema>;

/** A move that backs its guest up after the shutdown records the end of the disks as the time of that backup. */
export const isSavedAfterShutdown = ({ until }: Pick<SetAside, 'until'>, contents: KeptContents | undefined): boolean =>
  contents?.since === until;

/** Lists them by {@link setAsideKey}. A record may have none. */
export async function readKeptContents(kept: Pick<KeptRecords, 'entries'>): Promise<ReadonlyMap<string, KeptContents>> {
  const entries = await kept.entries(KEPT_CONTENTS_RECORDS);
  return new Map(entries.map((entry) => [entry.key, parseRecord(KEPT_CONTENTS_RECORDS, keptContentsSchema, entry)]));
}

const holdsData = ({ storage, volid }: Volume): boolean => storage !== undefined && !isCdOrCloudInit(volid);

/** `volumes` are those of the kept config. A backup that is damaged, incomplete or another guest's holds none of them. */
export function contentsBesideBackup(
  volumes: readonly Volume[],
  backup: Backup,
  archived: ArchivedGuest,
): KeptContents {
  const unsaved = volumes.filter(holdsData).filter((disk) => backupShortfalls(backup, [disk], archived).length > 0);
  return { since: backup.at, unsaved: unsaved.map(({ volid }) => volid) };
}

/**
 * The guest goes on with `successors` instead of `volumes`. A disk that it lacks there lives on nowhere, and one that
 * backups leave out was restored empty. Volids tell nothing, since each node numbers its disks by itself. A successor
 * that no backup held either, as `ofSuccessors` records, has nothing in common with the disk that shares its key.
 */
export function contentsBesideGuest(
  volumes: readonly Volume[],
  successors: readonly Volume[],
  since: number | undefined,
  ofSuccessors?: KeptContents,
): KeptContents {
  const saved = successors.filter(
    (disk) => holdsData(disk) && !disk.notBackedUp && !ofSuccessors?.unsaved.includes(disk.volid),
  );
  const hasSuccessor = (disk: Volume) =>
    saved.some(({ key, mountpoint }) => key === disk.key && mountpoint === disk.mountpoint);
  const unsaved = volumes.filter(holdsData).filter((disk) => disk.notBackedUp || !hasSuccessor(disk));
  return { ...(since !== undefined && { since }), unsaved: unsaved.map(({ volid }) => volid) };
}

/** For a config whose backup is made from it, or has it. It tells which disks that backup leaves out. */
export function contentsByConfig(volumes: readonly Volume[], since: number | undefined): KeptContents {
  return contentsBesideGuest(volumes, volumes, since);
}

/** It needs no undo, since it is read only through the record of the config. */
export function keptContentsStep(aside: SetAside, contents: KeptContents): PlannedStep {
  const write = { shelf: KEPT_CONTENTS_RECORDS, key: setAsideKey(aside), value: contents };
  const says = `Recording what only the old disks of ${guestLabel(aside)} hold`;
  const { undo: _, ...step } = recordStep(write, null, { name: 'contents', says });
  return step;
}
