import { explainIdMapError } from './id-map.ts';

/** Says in a few words why a backup failed. The error of vzdump itself often only repeats a long command. */

/** vzdump does these steps once the archive is written, so an error in one leaves a good backup (PVE 9.2). */
export type StepAfterArchive = 'prune' | 'protect' | 'hook';

export function failedStepAfterArchive(error: string): StepAfterArchive | undefined {
  if (/^(error pruning backups|removing archive )/.test(error)) return 'prune';
  if (/^unable to set protected flag/.test(error)) return 'protect';
  if (/^command '.* backup-end \w+ \d+' failed/.test(error)) return 'hook';
  return undefined;
}

/** The hook script of a job is called with the phase behind its path, and that of a guest with its vmid in between. */
const HOOK_ERROR =
  /^(?:hookscript error for \d+ on [\w-]+: )?command '(\S*\/)?([^\s/]+) (?:\d+ )?(?:job-\w+|backup-\w+|log-end|pre-\w+|post-\w+)\b[^']*' failed(?:: (.+))?$/;

/** What is to blame is decided by the fields. `says` has our words around those of the program that failed. */
export interface BackupFailureCause {
  readonly says: string;
  /** This hook script has failed. */
  readonly script?: string | undefined;
  readonly isIdMap?: true;
  /** An error of the system was about this file. */
  readonly file?: { readonly error: string; readonly path: string; readonly isInContainer: boolean };
}

/** Writes `Hook script copy.sh failed: exit code 1`, or what the script itself printed last in place of the exit code. */
export function describeHookFailure(error: string, lastOutput?: string): BackupFailureCause | undefined {
  const [, , script, exit] = HOOK_ERROR.exec(error) ?? [];
  if (!script) return undefined;
  const reason = lastOutput ?? exit;
  return { script, says: `Hook script ${script} failed${reason ? `: ${reason}` : ''}` };
}

/** vzdump itself writes these lines, so no hook printed them. */
const VZDUMP_GUEST_LINE =
  /^INFO: +(status = |backup mode|ionice|bandwidth|(CT|VM) Name|(in|ex)clud|creat|cleanup|stopping|suspend|resum|restart|start|issuing|skipping|prun|remov|adding|marking|archive|root\.|run:|\d+%)/i;
const VZDUMP_JOB_LINE = /^INFO: (Backup job|notified|got global|trying to get)/;

/** Returns what a line says, unless vzdump itself wrote it. */
export function hookOutputInLine(line: string): string | undefined {
  if (!line.startsWith('INFO: ') || VZDUMP_GUEST_LINE.test(line) || VZDUMP_JOB_LINE.test(line)) return undefined;
  return withoutPrefixes(line);
}

const SYSTEM_ERROR =
  /No space left on device|Disk quota exceeded|Input\/output error|Read-only file system|Stale file handle|Connection refused|Connection timed out|No route to host|Host is down|Permission denied|Cannot allocate memory|out of space/i;
/** These errors say nothing without the file that they are about. */
const NEEDS_ITS_FILE = /Permission denied|Read-only file system|Input\/output error|Stale file handle/i;
/** This finds the file in what stands before the error, such as `tar: ./srv/a: Cannot open: `. */
const FILE_BEFORE_ERROR = /(\.?\/[^:'"]+)['"]?:?(?: -)? *(?:[^:/]*: *)?$/;
/** vzdump copies a container to this folder, which is on its own node and not on the backup storage. */
const TEMPORARY_COPY = /\/vzdumptmp/;

/** Cut down to their last words, these errors would read like a fault of the backup storage. */
const MUST_STAY_WHOLE = /(qmp|qga) socket|(create|creating) snapshot|lvcreate|fleecing/i;
/** proxmox-backup-client names a file of the container from its root on, without a slash. */
const FILE_IN_PBS_ERROR = /(?:error at|failed at:?) "([^"]+)"/;
const LXC_ERROR = /\blxc\S* .*\bERROR +\S+ - \S+ - (.+)$/;

const ONLY_SAYS_FAILED = /exit code \d+|got signal|failed:|broken pipe|^job failed|check log$/i;
const SOUNDS_LIKE_ERROR = /error|cannot|can't|unable|denied|timeout|failed/i;
const FOLLOWS_FROM_EARLIER_ERROR = /exiting now|due to previous errors|is not recoverable/i;

/** Finds the cause in the lines above an error that only says that a command failed. */
export function findCauseInLinesAbove(linesAbove: readonly string[], error: string): BackupFailureCause | undefined {
  const newestFirst = linesAbove.toReversed();
  const lastOutput = newestFirst.find((line) => !VZDUMP_GUEST_LINE.test(line));
  const hook = describeHookFailure(error, lastOutput && withoutPrefixes(lastOutput));
  if (hook) return hook;

  const [idMap] = linesAbove.flatMap((line) => explainIdMapError(line) ?? []);
  if (idMap && /lxc-usernsexec|startup for container/.test(error)) return { says: idMap, isIdMap: true };

  if (SYSTEM_ERROR.test(error)) {
    if (error.length <= 80 || MUST_STAY_WHOLE.test(error)) return undefined;
    return shortenSystemError(error);
  }
  if (!ONLY_SAYS_FAILED.test(error)) return undefined;
  const systemError = newestFirst.map(shortenSystemError).find((shortened) => shortened !== undefined);
  if (systemError) return systemError;

  // Of the errors of LXC the first is the cause, and the others follow from it.
  const [firstLxcError] = linesAbove.flatMap((line) => LXC_ERROR.exec(line)?.[1] ?? []);
  if (firstLxcError) return { says: firstLxcError };

  const message = newestFirst.find((line) => SOUNDS_LIKE_ERROR.test(line) && !FOLLOWS_FROM_EARLIER_ERROR.test(line));
  return message ? { says: withoutPrefixes(message) } : undefined;
}

/** Writes `Permission denied: /mnt/nas/dump/a.tmp`. It is undefined for a line without such an error. */
function shortenSystemError(line: string): BackupFailureCause | undefined {
  const match = SYSTEM_ERROR.exec(line);
  if (!match) return undefined;
  if (MUST_STAY_WHOLE.test(line) && !line.includes('tar: ')) return { says: withoutPrefixes(line) };
  const [error] = match;
  const file = findFile(line, match.index);
  if (!file || !(NEEDS_ITS_FILE.test(error) || TEMPORARY_COPY.test(file))) return { says: error };
  // tar names a file of the container from its root on.
  const isInContainer = file.startsWith('./');
  const path = isInContainer ? file.slice(1) : file;
  return { says: `${error}: ${path}${isInContainer ? ' in the container' : ''}`, file: { error, path, isInContainer } };
}

function findFile(line: string, errorIndex: number): string | undefined {
  const [, fileInContainer] = FILE_IN_PBS_ERROR.exec(line) ?? [];
  if (fileInContainer) return `./${fileInContainer.replace(/^\.?\//, '')}`;
  return FILE_BEFORE_ERROR.exec(line.slice(0, errorIndex))?.[1];
}

const withoutPrefixes = (line: string): string =>
  line
    .replace(/^(INFO|WARN|ERROR): +/, '')
    .replace(/^prune '[^']*': /, '')
    .replace(/^(proxmox-backup-client failed: )?(Error: )?/, '')
    .trim();
