import { asText, type Json } from './json.ts';

/** What the steps of a plan may do: each kind of call, as plain JSON. */

/** One call to the Proxmox API. Texts may hold holes (holes.ts). */
export interface Call {
  readonly method: 'POST' | 'PUT' | 'DELETE';
  /** Below /api2/json, each segment already encoded, for example `/nodes/ovh1/lxc`. */
  readonly path: string;
  readonly params: { readonly [name: string]: string | number | boolean };
  /** Of a backup job: who joins or leaves it. Proxmox takes whole lists only, so the writer reads the list again right before. */
  readonly members?: JobMembers;
}

export interface JobMembers {
  readonly change: 'join' | 'leave';
  readonly vmids: readonly number[];
}

/** One request to the program on a node (adapters/ssh/agent/README.md). Texts in `args` may hold holes, at any depth. */
export interface NodeCall {
  /** Our name of the cluster; a plan may touch several (`person remove`). */
  readonly cluster: string;
  readonly node: string;
  readonly verb: string;
  readonly args: { readonly [name: string]: Json };
  /** How long it may take; 60 by default. */
  readonly seconds?: number;
  /** Names of args that hold no holes, whatever they look like: a script's `${run}` is its own. */
  readonly asIs?: readonly string[];
  /** An archive that follows the request; `args` hold its length and SHA-256, so that it is the approved one or none. */
  readonly archive?: ArchiveSource;
}

/** A path inside a container: as text, or as base64 of its bytes when they are not UTF-8. */
export type FilePath = { readonly path: string } | { readonly pathBase64: string };

/** The path among the arguments of a verb. */
export const pathIn = ({ path, pathBase64 }: NodeCall['args']): FilePath =>
  typeof path === 'string' ? { path } : { pathBase64: asText(pathBase64) };

/** Where a file or folder is read as an archive (tar), once more when the step runs. */
export type ArchiveSource = BackupSource | NodeSource;

/** A backup on PBS, through the API. */
export interface BackupSource {
  readonly kind: 'backup';
  readonly node: string;
  readonly storage: string;
  readonly volid: string;
  /** Base64 of the path inside the container. */
  readonly pathBase64: string;
  /** Of a single file the API gives nothing but the bytes: the archive says this of it. */
  readonly file?: {
    readonly size: number;
    readonly mode: number;
    readonly uid: number;
    readonly gid: number;
    /** Epoch seconds. */
    readonly mtime: number;
  };
}

/** A snapshot on another node, through its helper (verb `file.pack`). */
export interface NodeSource {
  readonly kind: 'node';
  readonly node: string;
  readonly args: { readonly [name: string]: Json };
}

/**
 * One entry of the records the bot keeps (records-kept.ts): replaced as a whole, or removed with null. That too is a step of a plan, so
 * that nobody is linked and nothing is granted but through approval, journal and audit.
 */
export interface KeepRecord {
  readonly shelf: string;
  readonly key: string;
  readonly value: Json;
}

/** What a step does. */
export type Effect = Call | NodeCall | KeepRecord;

export const isApiCall = (effect: Effect): effect is Call => 'method' in effect;
export const isNodeCall = (effect: Effect): effect is NodeCall => 'verb' in effect;
export const isKeepRecord = (effect: Effect): effect is KeepRecord => 'shelf' in effect;
