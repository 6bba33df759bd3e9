import type { FilePath } from '../backups/archive-source.ts';
import { GIB } from '../basics/byte-units.ts';
import type { VerbAnswer } from '../verbs/index.ts';

/** Paths are relative to the folder. `target` is where a link leads, as it is written. */
export type FolderContents = readonly { readonly path: string; readonly target?: string }[];

/** At most this many names of a folder are listed. The node program has the same limit. */
export const MAX_FOLDER_ENTRIES = 20_000;

/** Names a file or folder in a snapshot, or in `live` of a replica. The path starts at the volume's root. */
export type PackArgs = FilePath & {
  readonly vmid: number;
  readonly volume: string;
  readonly from: string;
  readonly guid?: string;
};

/** The largest archive that may travel through the bot. The node program has the same limit. */
export const MAX_ARCHIVE_BYTES = GIB;

export type PackedArchive = VerbAnswer<'file.pack'>;

/** Which other mounts hold the same data. */
export type MountSharing = Pick<FileVersions, 'bind' | 'sharers'>;
export type FileVersions = VerbAnswer<'file.versions'>;
export type FileVersion = FileVersions['versions'][number];
export type FileFacts = VerbAnswer<'file.stat'>;
export type ShownFileContent = VerbAnswer<'file.show'>;
