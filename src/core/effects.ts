import type { ArchiveSource } from './archive-source.ts';
import type { Json } from './json.ts';

export * from './archive-source.ts';

/** The kinds of call that a step of a plan may make. All are plain JSON, and are stored with the plan. */

/** One call to the Proxmox API. Its texts may hold placeholders (placeholders.ts). */
export interface ApiCall {
  readonly method: 'POST' | 'PUT' | 'DELETE';
  /** The path below /api2/json, with each segment already encoded: `/nodes/ovh1/lxc`. */
  readonly path: string;
  readonly params: { readonly [name: string]: string | number | boolean };
  /**
   * The guests that join or leave a backup job. Proxmox takes only whole lists, so the writer reads the list again
   * right before the call.
   */
  readonly members?: BackupJobMembers;
}

export interface BackupJobMembers {
  readonly change: 'join' | 'leave';
  readonly vmids: readonly number[];
}

/**
 * One request to the node program (adapters/ssh/agent/README.md). Texts in `args` may hold placeholders, at any depth.
 */
export interface NodeCall {
  /** The name of the cluster in the config. A plan such as `person remove` may touch several. */
  readonly cluster: string;
  readonly node: string;
  readonly verb: string;
  readonly args: { readonly [name: string]: Json };
  /** How long the call may take. The default is 60. */
  readonly seconds?: number;
  /** The names of the `args` in which no placeholders are filled. A `${run}` in a script belongs to the script. */
  readonly asIs?: readonly string[];
  /** What the call prints is kept only in the result of its step. It reaches no thread, and no text of a failure. */
  readonly isOutputPrivate?: boolean;
  /** The call checks a restored copy of this container. Units that have failed there too do not count against it. */
  readonly original?: { readonly node: string; readonly vmid: number };
  /**
   * An archive that is sent after the request. `args` hold its length and SHA-256, so only the approved one is
   * accepted.
   */
  readonly archive?: ArchiveSource;
}

/**
 * Replaces one of the records that the bot keeps (kept-records.ts), or removes it if `value` is null. This is a step of
 * a plan too, so that nobody is linked and nothing is granted without approval, journal and audit.
 */
export interface RecordWrite {
  /** The collection that the record belongs to, such as `grants`. */
  readonly shelf: string;
  readonly key: string;
  readonly value: Json;
}

/** What a step does. */
export type Effect = ApiCall | NodeCall | RecordWrite;

export const isApiCall = (effect: Effect): effect is ApiCall => 'method' in effect;
export const isNodeCall = (effect: Effect): effect is NodeCall => 'verb' in effect;
export const isRecordWrite = (effect: Effect): effect is RecordWrite => 'shelf' in effect;
