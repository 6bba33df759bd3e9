import { z } from 'zod';
import { isApiCall, type PlannedStep } from '../plans/plan.ts';
import type { StepRecord } from '../plans/request.ts';
import type { Store } from '../store/store.ts';
import type { Backup } from './backups.ts';

/** Remembers the archives that a test or a restore could not unpack. They outlive its request, so a setting holds them. */

/** The words of zstd, gzip, lzop, tar, vma and the Backup Server's client for input that is corrupt or cut short. */
const BAD_INPUT = [
  /Decoding error \(36\)|Read error \(39\)|zstd: .*unsupported format/,
  /(gzip|zcat|lzop): .*(compressed data|checksum error|corrupt|unexpected end of file|not in gzip|not a lzop)/i,
  /tar: (Unexpected EOF|Skipping to next header|This does not look like a tar)/,
  /(wrong|short) vma |not a vma file|read short extent|detected missing cluster/,
  /unable to (load|read) chunk|chunk.*wrong (digest|size)|wrong (CRC )?checksum/i,
];

/** When one program of a pipe fails for such a reason, the next one sees its input cut short. */
const OTHER_CAUSE =
  /No space left|out of space|quota exceeded|(allocate|enough|much|out of) memory|(interrupted by|died with) signal|received interrupt|\b(Killed|Terminated)\b|Input\/output error|Stale file handle|Host is down|Permission denied/;

/** Reads the log of a failed restore. */
export const blamesArchive = (log: readonly string[]): boolean =>
  log.some((line) => BAD_INPUT.some((sign) => sign.test(line))) && !log.some((line) => OTHER_CAUSE.test(line));

/** The result of a task that failed in that way, and of its step. */
export const ARCHIVE_DAMAGED = 'archive-damaged';

export const AFTER_FAILED_UNPACKING =
  'make a new backup, and test it. On a Backup Server, verify the guest’s backups first, or the new one takes over the damage.';

const MAX_REMEMBERED = 1000;
const settingOf = (cluster: string): string => `unpack-failures/${cluster}`;

/** Returns volume ids. */
export async function readUnpackFailures(store: Pick<Store, 'setting'>, cluster: string): Promise<string[]> {
  return z.array(z.string()).parse(JSON.parse((await store.setting(settingOf(cluster))) ?? '[]'));
}

/** A restore that works lifts the mark, and one that fails for another reason changes nothing. */
export async function noteUnpacking(store: Store, cluster: string, { call, probe }: PlannedStep, step: StepRecord) {
  if (!isApiCall(call) || (probe.kind !== 'guest-restored' && probe.kind !== 'guest-replaced')) return;
  const isUnpacked = step.state === 'done' && step.ours;
  if (!isUnpacked && step.result !== ARCHIVE_DAMAGED) return;
  const volid = String(call.params['ostemplate'] ?? call.params['archive']);
  const before = await readUnpackFailures(store, cluster);
  const after = isUnpacked ? before.filter((other) => other !== volid) : [...new Set([...before, volid])];
  if (after.length !== before.length)
    await store.saveSetting(settingOf(cluster), JSON.stringify(after.slice(-MAX_REMEMBERED)));
}

export const withUnpackFailures = (backups: readonly Backup[], volids: readonly string[] = []): Backup[] =>
  backups.map((backup) => (volids.includes(backup.volid) ? { ...backup, failedToUnpack: true } : backup));
