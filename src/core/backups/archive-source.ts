import { asText, type Json } from '../basics/json.ts';
import { Failed, failure } from '../failure.ts';

/** A path inside a container. It is text, or the base64 of its bytes if they are not UTF-8. */
export type FilePath = { readonly path: string } | { readonly pathBase64: string };

export function filePathIn({ path, pathBase64 }: { readonly [name: string]: Json }): FilePath {
  if (typeof path === 'string') return { path };
  return { pathBase64: asText(pathBase64) };
}

/** Where a file or folder is read as a tar archive. It is read once more when the step runs. */
export type ArchiveSource = BackupSource | NodeSource;

/** A backup on PBS, which is read through the API. */
export interface BackupSource {
  readonly kind: 'backup';
  readonly node: string;
  readonly storage: string;
  readonly volid: string;
  /** The path inside the container. */
  readonly pathBase64: string;
  /** The backup is a VM's, and the path begins with that of a file system in it. */
  readonly inVm?: true;
  /** For a single file the API gives only the bytes, so the archive gets its metadata from here. */
  readonly file?: {
    readonly size: number;
    readonly mode: number;
    readonly uid: number;
    readonly gid: number;
    /** Epoch seconds. */
    readonly mtime: number;
  };
}

/** A snapshot on another node, which is read with the verb `file.pack` of the node program. */
export interface NodeSource {
  readonly kind: 'node';
  readonly node: string;
  readonly args: { readonly [name: string]: Json };
}

/** Why the archive of a folder is not known to be whole. Proxmox reports none of these as an error. */
export interface ArchiveGap {
  /** `cut` is an early end that no hard link explains. `differs` is an archive that ends properly, unlike its listing. */
  readonly kind: 'cut' | 'hard-link' | 'differs' | 'too-large';
  /** It counts from the folder, and is empty for the folder itself. */
  readonly path: string;
}

/** Proxmox ends a download at a damaged chunk without giving a reason. */
export function brokenDownloadError(error: unknown): Failed {
  return new Failed(
    failure('unavailable', {
      what: 'the backup was not read',
      why: `the download broke off: ${error instanceof Error ? error.message : String(error)}`,
      next: 'try again; if it breaks off again, the backup may be damaged: verify it on the Backup Server',
    }),
    { cause: error },
  );
}
