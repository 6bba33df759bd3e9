import { asText, type Json } from './json.ts';

/** A path inside a container. It is text, or the base64 of its bytes if they are not UTF-8. */
export type FilePath = { readonly path: string } | { readonly pathBase64: string };

/** The path among the arguments of a verb. */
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
