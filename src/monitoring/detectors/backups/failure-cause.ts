import { idMapFault } from '../../../core/pve/id-map.ts';

/** Why a backup failed, in a few words: the error of vzdump often only repeats a long command. */

/** What vzdump does once the archive is written: an error there ends a backup that is good (PVE 9.2). */
export type AfterStep = 'prune' | 'protect' | 'hook';

const AFTER: readonly (readonly [RegExp, AfterStep])[] = [
  [/^(error pruning backups|removing archive )/, 'prune'],
  [/^unable to set protected flag/, 'protect'],
  [/^command '.* backup-end \w+ \d+' failed/, 'hook'],
];

export const stepAfterArchive = (error: string): AfterStep | undefined =>
  AFTER.find(([pattern]) => pattern.test(error))?.[1];

/** The hook script of a job is called with the phase behind its path, and that of a guest with its number in between. */
const HOOK =
  /^(?:hookscript error for \d+ on [\w-]+: )?command '(\S*\/)?([^\s/]+) (?:\d+ )?(?:job-\w+|backup-\w+|log-end|pre-\w+|post-\w+)\b[^']*' failed(?:: (.+))?$/;

/** `Hook script copy.sh failed: exit code 1`. `said`: what the script itself printed last. */
export function hookFailure(error: string, said?: string): string | undefined {
  const [, , script, exit] = HOOK.exec(error) ?? [];
  if (!script) return undefined;
  const why = said ?? exit;
  return `Hook script ${script} failed${why ? `: ${why}` : ''}`;
}

/** Lines of vzdump itself, which no hook printed. */
const OWN =
  /^INFO: +(status = |backup mode|ionice|bandwidth|(CT|VM) Name|(in|ex)clud|creat|cleanup|stopping|suspend|resum|restart|start|issuing|skipping|prun|remov|adding|marking|archive|root\.|run:|\d+%)/i;

/** What a line says, unless vzdump itself wrote it. */
export const printedIn = (line: string): string | undefined =>
  line.startsWith('INFO: ') && !OWN.test(line) && !/^INFO: (Backup job|notified|got global|trying to get)/.test(line)
    ? bare(line)
    : undefined;

const ERRNO =
  /No space left on device|Disk quota exceeded|Input\/output error|Read-only file system|Stale file handle|Connection refused|Connection timed out|No route to host|Host is down|Permission denied|Cannot allocate memory|out of space/i;
/** Those that say nothing without the file they speak of. */
const OF_A_FILE = /Permission denied|Read-only file system|Input\/output error|Stale file handle/i;
/** `tar: ./srv/a: Cannot open: ` before the reason. */
const FILE = /(\.?\/[^:'"]+)['"]?:?(?: -)? *(?:[^:/]*: *)?$/;
/** Where vzdump copies a container to on its own node, not on the backup storage. */
const COPY = /\/vzdumptmp/;

/** Cut down to their last words, these would read like a fault of the backup storage. */
const NAMES_ITS_PLACE = /(qmp|qga) socket|(create|creating) snapshot|lvcreate|fleecing/i;
/** proxmox-backup-client names what is in the container from its root on, without a slash. */
const IN_ARCHIVE = /(?:error at|failed at:?) "([^"]+)"/;
const LXC_ERROR = /\blxc\S* .*\bERROR +\S+ - \S+ - (.+)$/;

const EMPTY = /exiting now|due to previous errors|is not recoverable/i;

/** The line above that says why, when the error itself only says that a command failed. */
export function causeAbove(above: readonly string[], error: string): string | undefined {
  const lines = [...above].reverse();
  const said = lines.find((line) => !OWN.test(line));
  const hook = hookFailure(error, said && bare(said));
  if (hook) return hook;
  const [idMap] = above.flatMap((line) => idMapFault(line) ?? []);
  if (idMap && /lxc-usernsexec|startup for container/.test(error)) return idMap;
  if (ERRNO.test(error)) return error.length > 80 && !NAMES_ITS_PLACE.test(error) ? known(error) : undefined;
  if (!/exit code \d+|got signal|failed:|broken pipe|^job failed|check log$/i.test(error)) return undefined;
  const reason = lines.map(known).find((one) => one !== undefined);
  if (reason) return reason;
  // Of the errors of LXC the first is the cause, and the others follow from it.
  const ofLxc = above.flatMap((line) => LXC_ERROR.exec(line)?.[1] ?? []);
  if (ofLxc.length > 0) return ofLxc[0];
  const message = lines.find(
    (line) => /error|cannot|can't|unable|denied|timeout|failed/i.test(line) && !EMPTY.test(line),
  );
  return message && bare(message);
}

/** `Permission denied: /mnt/nas/dump/a.tmp`. */
function known(line: string): string | undefined {
  const found = ERRNO.exec(line);
  if (!found) return undefined;
  if (NAMES_ITS_PLACE.test(line) && !line.includes('tar: ')) return bare(line);
  const [, packed] = IN_ARCHIVE.exec(line) ?? [];
  const file = packed ? `./${packed.replace(/^\.?\//, '')}` : FILE.exec(line.slice(0, found.index))?.[1];
  if (!file || !(OF_A_FILE.test(found[0]) || COPY.test(file))) return found[0];
  // tar names what is in the container from its root on.
  return `${found[0]}: ${file.startsWith('./') ? `${file.slice(1)} in the container` : file}`;
}

const bare = (line: string): string =>
  line
    .replace(/^(INFO|WARN|ERROR): +/, '')
    .replace(/^prune '[^']*': /, '')
    .replace(/^(proxmox-backup-client failed: )?(Error: )?/, '')
    .trim();
