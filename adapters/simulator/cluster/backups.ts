import { createHash } from 'node:crypto';
import { parseVolume } from '../../../src/core/pve/guest-config.ts';
import type { SimulatedGuest, SimulatedVolume } from './state.ts';

/** What a backup on a Backup Server consists of, and why it cannot be restored. */

/**
 * The size with which a backup is listed. A Backup Server adds up the images of a VM, so it lists their full size,
 * however empty they are. Any other backup has `bytes`.
 */
export function listedSize({ config }: SimulatedGuest, format: string, bytes: number): number {
  if (format !== 'pbs-vm') return bytes;
  const images = Object.entries(config)
    .filter(([key, line]) => /^(ide|sata|scsi|virtio|efidisk|tpmstate)\d+$/.test(key) && !/media=cdrom/.test(`${line}`))
    .map(([key, line]) => parseVolume(key, String(line)))
    .filter(({ notBackedUp }) => !notBackedUp);
  return images.reduce((sum, image) => sum + (image.bytes ?? 0), 0) || bytes;
}

/** The archive that holds the guest's data. */
export function mainArchiveOf({ format, split }: SimulatedVolume): string {
  if (format === 'pbs-vm') return 'drive-scsi0.img.fidx';
  return split ? 'root.ppxar.didx' : 'root.pxar.didx';
}

/** The configuration is uploaded first, and the manifest last. */
export function archivesOf(backup: SimulatedVolume): string[] {
  const isVm = backup.format === 'pbs-vm';
  const config = isVm ? 'qemu-server.conf.blob' : 'pct.conf.blob';
  if (backup.unfinished) return [config];
  const listing = backup.split ? 'root.mpxar.didx' : 'catalog.pcat1.didx';
  return [config, mainArchiveOf(backup), ...(isVm ? [] : [listing]), 'index.json.blob'];
}

/** The backups of a guest share the chunk of a file. */
export const missingChunkOf = ({ vmid, damage }: SimulatedVolume, bad = damage?.[0]): string =>
  createHash('sha256')
    .update(`${vmid} ${bad?.path ?? ''}`)
    .digest('hex');

export const isFileDamaged = ({ damage }: SimulatedVolume, path: string): boolean =>
  damage?.some((bad) => (bad.path ?? path) === path) ?? false;

/** The server lists a backup with a corrupt manifest like an unfinished one. */
export const lacksManifest = ({ unfinished, brokenFile }: SimulatedVolume) => unfinished || brokenFile === 'manifest';

export const indexKindOf = ({ format }: SimulatedVolume): string => (format === 'pbs-vm' ? 'fixed' : 'dynamic');
const folderOf = ({ volid }: SimulatedVolume): string => volid.replace(/^.*:backup/, '/mnt/datastore/main');

export const NO_FILE = 'No such file or directory (os error 2)';
export const BAD_CHECKSUM = 'Data blob has wrong CRC checksum.';
export const SHORT_INDEX = 'index too small (2068)';

/** Why a client cannot even read the configuration. */
export function openingError(backup: SimulatedVolume): string | undefined {
  const { unfinished, brokenFile, keyTrouble, keyFingerprint: key } = backup;
  if (unfinished) return `open file "${folderOf(backup)}/index.json.blob" failed - not found`;
  if (brokenFile === 'manifest') return BAD_CHECKSUM;
  if (keyTrouble === 'wrong')
    return `wrong key - unable to verify signature since manifest's key ${key} does not match provided key 90:d3:d2:c6:62:d9:8e:ae`;
  return keyTrouble && `missing key - manifest was created with key ${key}`;
}

/** Why a client cannot read all the data. */
export function readingError(backup: SimulatedVolume): string | undefined {
  if (backup.brokenFile === 'index')
    return `Unable to open ${indexKindOf(backup)} index "${folderOf(backup)}/${mainArchiveOf(backup)}" - ${SHORT_INDEX}`;
  if (!backup.damage) return undefined;
  const digest = missingChunkOf(backup);
  if (backup.damage[0]?.chunk === 'corrupt') return `Failed to parse chunk ${digest} - ${BAD_CHECKSUM}`;
  return `reading file "/mnt/datastore/main/.chunks/${digest.slice(0, 4)}/${digest}" failed: ${NO_FILE}`;
}

const WHILE_EXTRACTING =
  'error extracting archive - encountered unexpected error during extraction: error at entry "data.bin": failed to extract file: failed to copy file contents: ';

/** A restore meets a bad chunk only while it unpacks, when the guest's old disks are already gone. */
export function requireAllChunks(backup: SimulatedVolume, run: { log(line: string): void }): void {
  const reason = readingError(backup);
  if (!reason) return;
  if (backup.format === 'pbs-vm') throw new Error(`restore failed: ${reason}`);
  if (backup.format === 'pbs-ct') {
    run.log(`Error: ${backup.brokenFile ? '' : WHILE_EXTRACTING}${reason}`);
    throw new Error("command '/usr/bin/proxmox-backup-client restore ...' failed: exit code 255");
  }
  run.log(`${backup.volid.slice(-17)} : Decoding error (36) : Restored data doesn't match checksum`);
  throw new Error("command 'set -o pipefail && zstd -q -d -c' failed: exit code 1");
}

/** What Proxmox VE passes on when the Backup Server cannot get the lock of a backup (PBS 3.4 and 4.2, source). */
export const BACKUP_IS_LOCKED = '400 Bad Request';

/** Verify New Snapshots leaves its result once its time is over. `now` is in epoch seconds. */
export function endDueVerification(backup: SimulatedVolume, now: number): SimulatedVolume {
  if (!backup.verifying || now < backup.verifying.until) return backup;
  const start = backup.verifying.since.toString(16).toUpperCase();
  const upid = `UPID:pbs:00000001:00000001:00000001:${start}:verify:main:root@pam:`;
  backup.verification = { upid, state: backup.damage || backup.brokenFile ? 'failed' : 'ok' };
  delete backup.verifying;
  return backup;
}
