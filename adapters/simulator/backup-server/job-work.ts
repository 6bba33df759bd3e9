import {
  BAD_CHECKSUM,
  indexKindOf,
  lacksManifest,
  mainArchiveOf,
  missingChunkOf,
  NO_FILE,
  SHORT_INDEX,
} from '../cluster/backups.ts';
import type { SimulatedDatastore, StoredBackup } from './datastore.ts';

/** What each kind of job does to a datastore and writes to its log. Lines that only show progress are left out. */

export interface PbsJobSpec {
  readonly kind: 'sync' | 'verify' | 'prune';
  readonly id: string;
  /** Default: the first datastore. */
  readonly store?: string;
  readonly ns?: string;
  readonly schedule?: string;
  /** Epoch seconds. Without it, a job that has never run counts its next run from now, as one without a state file does. */
  readonly createdAt?: number;
  /** A sync job without one copies from another datastore of this server. */
  readonly remote?: string;
  /** By default it is named like `store`. */
  readonly remoteStore?: string;
  readonly direction?: 'pull' | 'push';
  /** By default a verify job skips what was verified before, even if that failed. */
  readonly ignoreVerified?: boolean;
  readonly verifiedOnly?: boolean;
  readonly encryptedOnly?: boolean;
  readonly remoteNs?: string;
  readonly maxDepth?: number;
  readonly groupFilter?: readonly string[];
  readonly runOnMount?: boolean;
  readonly keepLast?: number;
  readonly disable?: boolean;
}

export interface PbsTaskRun {
  readonly upid: string;
  readonly datastore: SimulatedDatastore;
  log(line: string): void;
  warn(line: string): void;
  fail(error: string): void;
}

export interface SyncTroubles {
  /** A sync job cannot copy these groups: `ct/101`. A push finds them in use, and a pull finds another owner. */
  readonly failedGroups?: readonly string[];
  /** A push skips these groups with a warning, because they have another owner on its target. */
  readonly foreignGroups?: readonly string[];
  /** The job's user sees no backup at the source, and the job succeeds. */
  readonly seesNoGroups?: boolean;
  /** The lines about a group begin with its name, as they do since PBS 4.1.8. */
  readonly hasLabels?: boolean;
}

/** A sync job copies nothing here: only its outcome is simulated. */
export function syncGroups(run: PbsTaskRun, { direction }: PbsJobSpec, troubles: SyncTroubles): void {
  const { failedGroups = [], foreignGroups = [], seesNoGroups } = troubles;
  const isPush = direction === 'push';
  if (seesNoGroups) run.log(`${isPush ? 'Found' : 'found'} 0 groups to sync (out of 0 total)`);
  for (const group of foreignGroups)
    run.warn(`Group '${group}' not owned by remote user 'root@pam!admin' on target, skipping upload`);
  for (const group of failedGroups) {
    const log = (line: string) => run.log(troubles.hasLabels ? `[${group}]: ${line}` : line);
    if (isPush) {
      log('Encountered errors: unable to acquire shared snapshot lock');
      log(`Failed to push group ${group} to remote!`);
    } else log(`sync group ${group} failed - owner check failed (root@pam != root@pam!adm)`);
    run.fail(isPush ? 'Sync failed with some errors!' : 'sync failed with some errors.');
  }
}

export function verifyBackups(run: PbsTaskRun, { ns, maxDepth, ignoreVerified = true }: PbsJobSpec): void {
  const { datastore, upid } = run;
  const failed: string[] = [];
  const backups = datastore.backupsAtOrBelow(ns, maxDepth);
  run.log(`found ${new Set(backups.map((backup) => `${backup.ns}/${backup.group}`)).size} groups`);
  for (const { volume, name, folder } of backups) {
    const heading = `verify ${datastore.name}:${name}`;
    if (volume.isUploading) {
      run.log(`SKIPPED: ${heading} - could not acquire snapshot lock: unable to acquire shared snapshot lock`);
      continue;
    }
    if (lacksManifest(volume)) {
      const error = `'"${datastore.path}/${folder}/index.json.blob"' - ${volume.unfinished ? NO_FILE : BAD_CHECKSUM}`;
      run.log(`${heading} - manifest load error: unable to load blob ${error}`);
      failed.push(folder);
      continue;
    }
    if (ignoreVerified && volume.verification) {
      run.log(`SKIPPED: ${heading} (recently verified)`);
      continue;
    }
    run.log(heading);
    volume.verification = { upid, state: volume.damage || volume.brokenFile ? 'failed' : 'ok' };
    if (volume.verification.state === 'ok') continue;
    for (const bad of volume.damage ?? []) datastore.setAside.add(missingChunkOf(volume, bad));
    run.log(
      `${heading}/${mainArchiveOf(volume)} failed: ${volume.brokenFile ? SHORT_INDEX : 'chunks could not be verified'}`,
    );
    failed.push(folder);
  }
  if (failed.length === 0) return;
  run.log('Failed to verify the following snapshots/groups:');
  for (const folder of failed) run.log(`\t${folder}`);
  run.fail('verification failed - please check the log for details');
}

/** An unfinished backup does not count, and stays only while it is the newest of its group. */
export function pruneBackups(run: PbsTaskRun, { ns, keepLast }: PbsJobSpec): void {
  if (keepLast === undefined) return;
  const groups = Map.groupBy(run.datastore.backupsAtOrBelow(ns), (backup) => `${backup.ns}:"${backup.group}"`);
  for (const [group, backups] of groups) {
    run.log(`Pruning group ${group}`);
    backups.sort((a, b) => a.volume.ctime - b.volume.ctime);
    const kept = backups.filter(({ volume }) => !volume.unfinished && !volume.protected).slice(-keepLast);
    for (const backup of backups) {
      const stays = kept.includes(backup) || backup.volume.protected || backup === backups.at(-1);
      run.log(`${stays ? 'keep' : 'remove'} ${backup.name}`);
      if (!stays) backup.world.dropVolume(backup.volume.volid);
    }
  }
}

/**
 * Garbage collection reads no chunk. It misses a corrupt one only after a verification has set that aside. It looks for
 * each chunk once, and so names only the first backup that needs it, which in the recording is the newest. On S3 it
 * warns of none (4.2, source).
 */
export function markUsedChunks({ datastore, upid, warn, fail }: PbsTaskRun): void {
  const isSetAside = ({ volume }: StoredBackup) =>
    volume.damage?.some((bad) => bad.chunk === 'corrupt' && datastore.setAside.has(missingChunkOf(volume, bad)));
  const backups = datastore.backupsAtOrBelow().sort((a, b) => b.volume.ctime - a.volume.ctime);
  const missed = new Set<string>();
  for (const backup of backups) {
    const { volume, folder } = backup;
    const index = `${datastore.path}/${folder}/${mainArchiveOf(volume)}`;
    if (volume.brokenFile === 'index') {
      fail(`marking used chunks failed: can't open ${indexKindOf(volume)} index '"${index}"': ${SHORT_INDEX}`);
      return;
    }
    for (const bad of volume.damage ?? []) {
      const digest = missingChunkOf(volume, bad);
      if (missed.has(digest) || (bad.chunk === 'corrupt' && !isSetAside(backup))) continue;
      missed.add(digest);
      if (datastore.backend === 's3') continue;
      warn(`warning: unable to access non-existent chunk ${digest}, required by "${index}"`);
    }
  }
  datastore.setAside = datastore.setAside.intersection(missed);
  datastore.collected = { upid, stillBad: backups.filter(isSetAside).length };
}
