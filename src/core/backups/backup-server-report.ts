/** What monitoring has last read of the Backup Servers of a cluster. It is plain JSON, and times are epoch seconds. */

export interface BackupServerFacts {
  readonly servers: readonly BackupServerReport[];
  /** The storages of Proxmox VE that are on a Backup Server, by their ids. */
  readonly storages: Readonly<Record<string, BackupRoom>>;
}

export interface BackupServerReport {
  readonly name: string;
  /** When it last answered. It is undefined if it never has. */
  readonly readAt?: number | undefined;
  /** Whether the token’s rights prove that it has no other datastore. */
  readonly seesAllDatastores: boolean;
  readonly datastores: readonly DatastoreReport[];
}

export interface BackupRoom {
  readonly at: number;
  /** This and `total` are bytes. */
  readonly used: number;
  readonly total: number;
  /** It is too full, or fills too fast, by the limits of its alert. */
  readonly isShort?: boolean;
  /** The seconds until it is full. It is `never` if it does not grow, and undefined before three days were measured. */
  readonly fullIn?: number | 'never' | undefined;
}

export const SERVER_JOB_TYPES = ['verify', 'prune', 'sync', 'gc'] as const;
export type ServerJobType = (typeof SERVER_JOB_TYPES)[number];

export interface DatastoreReport {
  readonly name: string;
  /** With `closed`, the server lists it and cannot open it, as in the maintenance mode `offline`. */
  readonly state: 'open' | 'closed' | 'unmounted' | 'hidden';
  readonly room?: BackupRoom | undefined;
  /** Its room is then that of the local cache. */
  readonly isOnS3?: boolean | undefined;
  readonly verified?: VerifiedShare | undefined;
  readonly jobs: readonly ServerJobReport[];
  /** Of these types, it may have jobs that are not listed. */
  readonly unknownJobs: readonly ServerJobType[];
}

export interface VerificationCounts {
  readonly passed: number;
  readonly failed: number;
  readonly never: number;
  /** When the oldest of the passed verifications began. */
  readonly oldestPassAt?: number | undefined;
}

export interface VerifiedShare extends VerificationCounts {
  /** When the backups were counted. */
  readonly at: number;
  /** There may be backups that were not counted. */
  readonly isPartial: boolean;
}

export interface ServerJobReport {
  readonly type: ServerJobType;
  /** A garbage collection has none. */
  readonly id: string;
  /** The subject of its outcome. */
  readonly subject: string;
  /** `at` is the end of the run, or its start while it runs. */
  readonly last:
    | { readonly result: 'ok' | 'failed' | 'damage' | 'running'; readonly at: number }
    | { readonly result: 'never' | 'unknown' };
  readonly next: number | 'disabled' | 'on-mount' | 'unscheduled' | 'unknown';
}

/** A result that is not known counts as failed, as it does for the alert. */
export function countVerifications(
  backups: readonly { readonly state?: string | undefined; readonly at?: number | undefined }[],
): VerificationCounts {
  const passed = backups.filter(({ state }) => state === 'ok');
  const never = backups.filter(({ state }) => state === undefined).length;
  const oldest = passed.reduce((earliest, { at = earliest }) => Math.min(earliest, at), Number.POSITIVE_INFINITY);
  const oldestPassAt = Number.isFinite(oldest) ? oldest : undefined;
  return { passed: passed.length, failed: backups.length - passed.length - never, never, oldestPassAt };
}
