/**
 * One line of a guest's configuration. Where `next` is there, it waits for the next start of the guest, and until then
 * `now` holds; null: it then goes back to the default.
 */
export interface Setting {
  readonly now?: string;
  readonly next?: string | null;
}

/** By key, as Proxmox names them: `memory`, `scsi0`. What has never been set is not there. */
export type Settings = ReadonlyMap<string, Setting>;

/** What it will be once everything has taken effect. */
export const settingOf = (settings: Settings, key: string): string | undefined => {
  const { now, next } = settings.get(key) ?? {};
  return next === undefined ? now : (next ?? undefined);
};

/** Something on a storage: a disk, a backup, a template. */
export interface StoredVolume {
  readonly volid: string;
  /** `rootdir`, `images`, `backup`, `vztmpl`, `iso` … */
  readonly content: string;
  readonly vmid?: number;
  /** Bytes that it may take, or of a file takes. */
  readonly size: number;
  /** Epoch seconds; 0: not known. */
  readonly at: number;
  readonly protected: boolean;
}

/** Who uses the volumes of a storage, by the configurations of all guests, hidden ones included. */
export interface StorageUse {
  /** By the name of a volume. A guest that the asker may not see has no number here. */
  readonly users: ReadonlyMap<string, readonly { readonly vmid?: number; readonly label: string }[]>;
  /** Why a guest may use a volume without being listed for it. */
  readonly unknown?: string;
}
