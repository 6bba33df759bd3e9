import type { Json } from '../basics/json.ts';
import type { GuestLocation } from '../cluster/guest-lookup.ts';
import type { ChangingVerbName, VerbArgs } from '../verbs/index.ts';
import type { VerbCall } from '../verbs/verb.ts';

export * from '../backups/archive-source.ts';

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
  /** The setting of a guest that the call overwrites. The writer does not send it once that has another value. */
  readonly replaces?: GuestLocation & { readonly key: string; readonly value: string };
  /** The writer adds the notes in this backup to `description`. They may hold secrets or `{run}`, so no plan has them. */
  readonly notesFrom?: { readonly node: string; readonly volid: string };
  /** The writer adds to `path` the backup with this marker in its notes, whose name no plan can know. */
  readonly markedBackup?: Readonly<{ node: string; storage: string; vmid: number; marker: string }>;
}

export interface BackupJobMembers {
  readonly change: 'join' | 'leave';
  readonly vmids: readonly number[];
}

/**
 * One request to the node program (adapters/ssh/agent/README.md). Texts in `args` may hold placeholders, at any depth.
 */
export type NodeCall<V extends ChangingVerbName = ChangingVerbName> = {
  [Name in V]: VerbCall<VerbArgs<Name>> & { readonly verb: Name };
}[V];

/**
 * Replaces one of the records that the bot keeps (kept-records.ts), or removes it if `value` is null. This is a step of
 * a plan too, so that nobody is linked and nothing is granted without approval, journal and audit.
 */
export interface RecordWrite {
  /** The kind of record, such as `grants`. */
  readonly shelf: string;
  readonly key: string;
  readonly value: Json;
}

/** What a step does. */
export type Effect = ApiCall | NodeCall | RecordWrite;

export const isApiCall = (effect: Effect): effect is ApiCall => 'method' in effect;
export const isNodeCall = (effect: Effect): effect is NodeCall => 'verb' in effect;
export const isRecordWrite = (effect: Effect): effect is RecordWrite => 'shelf' in effect;
