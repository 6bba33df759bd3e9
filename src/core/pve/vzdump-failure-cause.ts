import { firstErrorLines, joinErrorLines } from './error-lines.ts';
import { explainIdMapError } from './id-map.ts';

/** Quotes why a backup failed, and finds the script or the file that the error is about. */

/** vzdump does these steps once the archive is written, so an error in one leaves a good backup (PVE 9.2). */
export type StepAfterArchive = 'prune' | 'protect' | 'hook';

export function failedStepAfterArchive(error: string): StepAfterArchive | undefined {
  if (/^(error pruning backups|removing archive )/.test(error)) return 'prune';
  if (/^unable to set protected flag/.test(error)) return 'protect';
  if (/^command '.* backup-end \w+ \d+' failed/.test(error)) return 'hook';
  return undefined;
}

/** A Backup Server refuses in these words while it verifies the new backup (PBS 3.4 and 4.2, source). */
export const isRefusedProtection = (error: string): boolean => /^unable to set protected flag - 400\b/.test(error);

/** The hook script of a job is called with the phase behind its path, and that of a guest with its vmid in between. */
const HOOK_ERROR =
  /^(?:hookscript error for \d+ on [\w-]+: )?command '(\S*\/)?([^\s/]+) (?:\d+ )?(?:job-\w+|backup-\w+|log-end|pre-\w+|post-\w+)\b[^']*' failed(?:: (.+))?$/;

/** What is to blame is decided by the fields. `says` quotes the program that failed. */
export interface BackupFailureCause {
  readonly says: string;
  /** This hook script has failed. */
  readonly script?: string | undefined;
  readonly isIdMap?: true;
  /** An error of the system was about this file. */
  readonly file?: { readonly error: string; readonly path: string; readonly isInContainer: boolean };
}

const SYSTEM_ERROR = new RegExp(
  String.raw`No space left on device|Disk quota exceeded|Input\/output error|Read-only file system|Stale file handle|` +
    'Connection refused|Connection timed out|No route to host|Host is down|Permission denied|Cannot allocate memory|out of space',
  'i',
);
/** These errors say nothing without the file that they are about. */
const NEEDS_ITS_FILE = /Permission denied|Read-only file system|Input\/output error|Stale file handle/i;
/** This finds the file in what stands before the error, such as `tar: ./srv/a: Cannot open: `. */
const FILE_BEFORE_ERROR = /(\.?\/[^:'"]+)['"]?:?(?: -)? *(?:[^:/]*: *)?$/;
/** vzdump copies a container to this folder, which is on its own node and not on the backup storage. */
const TEMPORARY_COPY = /\/vzdumptmp/;

/** proxmox-backup-client names a file of the container from its root on, without a slash. */
const FILE_IN_PBS_ERROR = /(?:error at|failed at:?) "([^"]+)"/;

/** `error` is what vzdump gave as the reason, which often only repeats a long command. */
export function findCauseInLinesAbove(linesAbove: readonly string[], error: string): BackupFailureCause {
  const [, , script, exit] = HOOK_ERROR.exec(error) ?? [];
  if (script) {
    const reason = joinErrorLines(firstErrorLines('', linesAbove)) || exit;
    return { script, says: `Hook script ${script} failed${reason ? `: ${reason}` : ''}` };
  }
  const lines = firstErrorLines(error, linesAbove);
  const [idMap] = linesAbove.flatMap((line) => explainIdMapError(line) ?? []);
  if (idMap && /lxc-usernsexec|startup for container/.test(error))
    return { says: joinErrorLines([...lines.slice(0, 1), idMap]), isIdMap: true };
  return { says: joinErrorLines(lines), file: fileOfSystemError(lines.findLast((line) => SYSTEM_ERROR.test(line))) };
}

function fileOfSystemError(line = ''): BackupFailureCause['file'] {
  const match = SYSTEM_ERROR.exec(line);
  if (!match) return undefined;
  const [error] = match;
  const file = findFile(line, match.index);
  if (!file || !(NEEDS_ITS_FILE.test(error) || TEMPORARY_COPY.test(file))) return undefined;
  // tar names a file of the container from its root on.
  const isInContainer = file.startsWith('./');
  return { error, path: isInContainer ? file.slice(1) : file, isInContainer };
}

function findFile(line: string, errorIndex: number): string | undefined {
  const [, fileInContainer] = FILE_IN_PBS_ERROR.exec(line) ?? [];
  if (fileInContainer) return `./${fileInContainer.replace(/^\.?\//, '')}`;
  return FILE_BEFORE_ERROR.exec(line.slice(0, errorIndex))?.[1];
}
