import type { FilePath } from './archive-source.ts';
import type { VmMount } from './vm-backups.ts';

/** What the node program answers about files and folders in containers and their snapshots. */

/** Paths are relative to the folder. `target` is where a link leads, as it is written. */
export type FolderContents = readonly { readonly path: string; readonly target?: string }[];

/** At most this many names of a folder are listed. The node program has the same limit. */
export const MAX_FOLDER_ENTRIES = 20_000;

/** Names a file or folder in a snapshot, or in `live` of a replica. The path starts at the volume's root. */
export type PackArgs = FilePath & {
  readonly vmid: number;
  readonly volume: string;
  readonly from: string;
  /** The GUID of the snapshot. */
  readonly guid?: string;
};

/** The largest archive that may travel through the bot. The node program has the same limit. */
export const MAX_ARCHIVE_BYTES = 1024 ** 3;

export interface PackedArchive {
  readonly bytes: number;
  readonly sha256: string;
  /** The number of sockets that were left out, since no archive can hold them. */
  readonly sockets: number;
}

/** Which other mounts hold the same data. A program from before 1.5.0 does not report it. */
export interface MountSharing {
  /** It is there if the path lies in a bind mount. `path` is then the path on the node. */
  readonly bind?: { readonly key: string; readonly dataset: string; readonly path: string } | undefined;
  /**
   * The other mounts on that node, of this container or another, that contain the path or lie inside it. Each has the
   * path at which it sees the data. `vmid` is missing for a container that the node does not allow, or that has only
   * its replica there.
   */
  readonly sharers?: readonly { readonly vmid?: number | undefined; readonly path: string }[] | undefined;
}

export interface FileVersions extends MountSharing {
  readonly path: string;
  readonly dataset: string;
  readonly volume: string;
  /** Only a VM has it. */
  readonly mount?: VmMount | undefined;
  /** The number of snapshots that lack the file. */
  readonly absent: number;
  readonly troubles: readonly { readonly from: string; readonly why: string; readonly real?: string }[];
  /** `live` comes first, and then the snapshots from the newest on. */
  readonly versions: readonly FileVersion[];
  /** Snapshots that would have to be mounted first, newest first. Whether they hold the path is unknown. */
  readonly unopened?: readonly Pick<FileVersion, 'from' | 'class' | 'taken' | 'hidden'>[] | undefined;
  /** The container does not run, and its storage gives no other way to its current files. */
  readonly stopped?: boolean | undefined;
  /** The node is still reading a vzdump file. Both are bytes. */
  readonly opening?: { readonly read: number; readonly total: number } | undefined;
}

export interface FileVersion {
  /** It is `live` for the current file, or else the name of a snapshot or the volid of a vzdump file. */
  readonly from: string;
  readonly class: string;
  readonly guid: string;
  /** When the snapshot was taken, in epoch seconds. */
  readonly taken: number;
  readonly hidden: boolean;
  readonly type: string;
  readonly size: number;
  readonly mode: string;
  readonly uid: number;
  readonly gid: number;
  /** Epoch seconds. */
  readonly mtime: number;
  /** The number of hard links. */
  readonly links?: number;
  readonly sha256?: string;
  /** If two versions have the same identity, the file was not touched in between. */
  readonly identity: string;
}

export interface FileFacts extends MountSharing {
  readonly path: string;
  readonly from: string;
  readonly type: string;
  readonly size: number;
  readonly mode: string;
  readonly uid: number;
  readonly gid: number;
  readonly mtime: number;
  readonly links: number;
  /** For a folder, these count everything inside it. `complete` is false if that was too much to count. */
  readonly entries?: number;
  readonly bytes?: number;
  readonly complete?: boolean;
}

export interface ShownFileContent extends FileFacts {
  readonly text?: string;
  readonly binary?: boolean;
  readonly target?: string;
  readonly names?: readonly { readonly name: string; readonly type: string; readonly size: number }[];
  /** It is false if there is more than what is shown. */
  readonly whole?: boolean;
}
