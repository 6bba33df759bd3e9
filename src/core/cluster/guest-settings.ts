import type { Backup } from '../backups/backups.ts';
/**
 * One line of a guest's configuration. If `next` is there, that value waits for the next start of the guest, and `now`
 * applies until then. A `next` of null goes back to the default.
 */
export interface GuestSetting {
  readonly now?: string;
  readonly next?: string | null;
}

/** The keys are those of Proxmox: `memory`, `scsi0`. A key that has never been set is missing. */
export type GuestSettings = ReadonlyMap<string, GuestSetting>;

/** The value that a setting will have once all pending changes have taken effect. */
export function settingAtNextStart(settings: GuestSettings, key: string): string | undefined {
  const { now, next } = settings.get(key) ?? {};
  if (next === null) return undefined;
  return next ?? now;
}

export function configAtNextStart(settings: GuestSettings): Readonly<Record<string, string>> {
  const lines = [...settings.keys()].map((key) => [key, settingAtNextStart(settings, key)]);
  return Object.fromEntries(lines.filter(([, value]) => value !== undefined));
}

/** A disk, backup, template or other item on a storage. */
export interface StoredVolume extends Pick<Backup, 'notes' | 'owner'> {
  readonly volid: string;
  /** The content type of Proxmox: `rootdir`, `images`, `backup`, `vztmpl`, `iso` … */
  readonly content: string;
  readonly vmid?: number;
  /** The bytes that a disk may take, or that a file does take. */
  readonly size: number;
  /** The bytes that a disk does take. Only storages whose disks are files say that. */
  readonly used?: number | undefined;
  /** Epoch seconds, or 0 if the time is unknown. */
  readonly at: number;
  readonly protected: boolean;
}

/** Which guests use the volumes of a storage, according to the configurations of all guests, including hidden ones. */
export interface StorageUse {
  /** The key is the name of a volume. A guest that the asker may not see has no vmid here. */
  readonly users: ReadonlyMap<string, readonly { readonly vmid?: number; readonly label: string }[]>;
  /** If a guest might use a volume without being listed here, this says why. */
  readonly unknown?: string;
}

export interface DiskSize {
  readonly mib: number;
  /** The size is added to what the disk has. */
  readonly more: boolean;
}
