import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { Guest, ReplicationJob, Storage } from '../../../src/core/cluster/cluster.ts';
import type { StorageUse, StoredVolume } from '../../../src/core/cluster/guest-settings.ts';
import type { KeptDisks } from '../../../src/core/cluster/kept-disks.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';

/** One row of `storage space`: something that uses space. */
export interface UsageRow {
  readonly what: string;
  readonly bytes: number;
  readonly isBackup?: true;
  /** `bytes` is only its limit. What it really uses is not known. */
  readonly upTo?: true;
  /** It uses that much for sure, and perhaps more. */
  readonly atLeast?: true;
  /** It could be deleted: why, and how. `offer` is a button, and `type` holds the lines to type on its node. */
  readonly go?: { readonly why: string; readonly offer?: CommandOffer; readonly type?: readonly string[] };
  /** It may be an old disk that is kept since a restore. These lines find that out, and delete it only if it is not. */
  readonly unlessKept?: readonly string[];
  /** It seems unused, and this is why that is not certain. */
  readonly doubt?: string;
}

export interface NodeStorage {
  readonly node: string;
  readonly storage: Storage;
}

export interface StorageScan extends NodeStorage {
  readonly guests: readonly Guest[];
  readonly jobs: readonly ReplicationJob[];
  readonly context: ReadContext;
  /** It reads many configurations, so it is asked only before a disk is offered. */
  readUse(): Promise<StorageUse>;
  /** The disks on this storage that recoveries have kept. They are never offered. */
  readKept(): Promise<readonly KeptDisks[]>;
}

export const totalVolumeSize = (volumes: readonly StoredVolume[]): number =>
  volumes.reduce((total, { size }) => total + size, 0);

export const pvesmFreeCommands = (volumes: readonly StoredVolume[]): readonly string[] =>
  volumes.map(({ volid }) => `pvesm free ${volid}`);
