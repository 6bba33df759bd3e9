import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { Guest, ReplicationJob, Storage } from '../../../src/core/cluster/cluster.ts';
import type { StorageUse, StoredVolume } from '../../../src/core/cluster/guest-settings.ts';
import type { ProxmoxTask } from '../../../src/core/cluster/tasks.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import type { JudgedKeptDisks } from '../../../src/core/old-disks/read.ts';

/** One row of `storage space`: something that uses space. */
export interface UsageRow {
  readonly what: string;
  readonly bytes: number;
  readonly isBackup?: true;
  /** The size of the guest's newest backup, which its next one will need too. */
  readonly nextBackup?: number | undefined;
  /** `bytes` is only its limit. What it really uses is not known. */
  readonly upTo?: true;
  /** It uses that much for sure, and perhaps more. */
  readonly atLeast?: true;
  /** It could be deleted: why, and how. `offer` is a button, and `type` holds the lines to type on its node. */
  readonly go?: { readonly why: string; readonly offer?: CommandOffer; readonly type?: readonly string[] };
  /** It may be an old disk from before a restore. `type` holds the lines for somebody who has decided to delete it. */
  readonly unknown?: {
    /** What is known of a restore of its guest. Without it, the doubt is whether a kept config names the disk. */
    readonly restore?: string;
    readonly type: readonly string[];
  };
  /** What the judge of old disks says of it. With `isSpared`, no line or button may delete it. */
  readonly old?: { readonly says: string; readonly isSpared: boolean };
  /** It seems unused, and this is why that is not certain. */
  readonly doubt?: string;
}

export interface NodeStorage {
  readonly node: string;
  readonly storage: Storage;
}

/** The task list of one node, and the restores in it. */
export interface NodeRestores {
  readonly restores: readonly ProxmoxTask[];
  readonly tasks?: readonly ProxmoxTask[];
  /** Those before this time, in epoch seconds, may be missing. */
  readonly knownSince?: number | undefined;
  /** Any may be missing, and this says why. */
  readonly unread?: string;
}

export interface StorageScan extends NodeStorage {
  readonly guests: readonly Guest[];
  readonly jobs: readonly ReplicationJob[];
  readonly context: ReadContext;
  /** It reads many configurations, so it is asked only before a disk is offered. */
  readUse(): Promise<StorageUse>;
  /** The disks on this storage that recoveries have kept. */
  readKept(): Promise<readonly JudgedKeptDisks[]>;
  /** It asks every node, so it is called only before a disk is offered. */
  readRestores(): Promise<readonly NodeRestores[]>;
}

export const totalVolumeSize = (volumes: readonly StoredVolume[]): number =>
  volumes.reduce((total, { size }) => total + size, 0);

export const pvesmFreeCommands = (volumes: readonly StoredVolume[]): readonly string[] =>
  volumes.map(({ volid }) => `pvesm free ${volid}`);
