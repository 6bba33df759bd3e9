import { toSeconds } from '../basics/time-units.ts';
import { isApiCall, type PlannedStep } from '../plans/plan.ts';
import type { StepRecord } from '../plans/request.ts';
import { THIN_POOL_ADVICE } from '../pve/error-lines.ts';
import type { ReadResult } from './backups.ts';

/** Decides what a test or a restore has shown about its archive. */

/** What is said of input that is corrupt or cut short. test/contract/damage-patterns.test.ts has the source of each. */
export const BAD_INPUT = [
  /Decoding error \(36\)|Read error \(39\)|zstd: .*(unsupported format|unexpected end of file)/,
  /(gzip|lzop): .*(compressed data|checksum error|corrupt|unexpected end of file|not in gzip|not a lzop)/i,
  /tar: (Unexpected EOF|Skipping to next header|This does not look like a tar)/,
  /(wrong|short) vma |not a vma file|read short extent|detected missing cluster|vma extent error/,
  // A Backup Server lacks a chunk, on a disk or on S3.
  /reading file ".*\/\.chunks\/.*No such file|cannot find chunk with digest|could not fetch object with key/,
  /Failed to parse chunk|chunk with wrong (digest|size)|wrong CRC checksum|blob too small|raw blob - wrong magic/,
  /wrong (size|checksum) for file|open file ".*\.blob" failed - not found/,
  /(fixed|dynamic) index .* - (No such file|index too small|got unknown magic|got unexpected file size)/,
];

const NO_ROOM = /No space left|out of space|quota exceeded|(allocate|enough|much|out of) memory/;
// Signal 13 only says that the reader of a pipe has given up.
const STOPPED = /interrupted by .*signal|died with signal (?!13\b)|received interrupt|\b(Killed|Terminated)\b/;

/** When one program of a pipe fails for such a reason, the next one sees its input cut short. */
export const OTHER_CAUSES = [
  NO_ROOM,
  STOPPED,
  /Input\/output error|Stale file handle|Host is down|Permission denied/,
  // zstd names no cause for a failed read. Its "Read error (39)" means a file that is too short.
  /error 37 : Read error|tar: .*Cannot read|restore failed - read failed/,
  /(zstd|gzip|lzop): .*(not connected|Connection|No such (file|device)|No route to host|temporarily unavailable)/,
];

/** Reads the log of a failed restore. */
export function blamesArchive(log: readonly string[]): boolean {
  const lines = log.flatMap((entry) => entry.split('\n')).filter((line) => !THIN_POOL_ADVICE.test(line));
  const says = (signs: readonly RegExp[]) => lines.some((line) => signs.some((sign) => sign.test(line)));
  return says(BAD_INPUT) && !says(OTHER_CAUSES);
}

/** The result of a task that failed in that way, and of its step. */
export const ARCHIVE_DAMAGED = 'archive-damaged';

/** The result of a restore that has lost its storage, as when a Backup Server goes to sleep. */
export const STORAGE_AWAY = 'storage-away';

/** The result of a step of a test that a node, a line, the bot or a person got in the way of. */
export const INTERRUPTED = 'interrupted';

const LOST_STORAGE =
  /storage '[^']+' is (disabled|not online)|connection (closed|refused|reset|timed out)|error trying to connect|no route to host/i;

/** Says from the log of a failed restore what is to blame, if that is known. */
export function resultOfFailedRestore(
  log: readonly string[],
): typeof ARCHIVE_DAMAGED | typeof STORAGE_AWAY | typeof INTERRUPTED | undefined {
  if (blamesArchive(log)) return ARCHIVE_DAMAGED;
  if (log.some((line) => LOST_STORAGE.test(line))) return STORAGE_AWAY;
  const lines = log.flatMap((entry) => entry.split('\n')).filter((line) => !THIN_POOL_ADVICE.test(line));
  return lines.some((line) => NO_ROOM.test(line) || STOPPED.test(line)) ? INTERRUPTED : undefined;
}

export const AFTER_FAILED_UNPACKING =
  'make a new backup, and test it. On a Backup Server, verify the guest’s backups first, or the new one takes over the damage.';

/** A restore that fails for another reason than its archive has no result. `now` is in milliseconds. */
export function resultOfUnpacking({ call, probe }: PlannedStep, step: StepRecord, now: number): ReadResult | undefined {
  if (!isApiCall(call) || (probe.kind !== 'guest-restored' && probe.kind !== 'guest-replaced')) return undefined;
  const volid = String(call.params['ostemplate'] ?? call.params['archive']);
  if (step.state === 'done' && step.ours) return { volid, passed: true, at: toSeconds(step.startedAt ?? now) };
  return step.result === ARCHIVE_DAMAGED ? { volid, passed: false, at: toSeconds(step.endedAt ?? now) } : undefined;
}
