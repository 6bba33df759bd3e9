import { maskSecrets } from '../text/mask-secrets.ts';

/**
 * Picks the lines that say why a task or a replication failed, for alerts, results and lists alike. Nothing here knows a
 * particular error. The patterns only tell errors from progress and from their echoes, and where they find none, the end
 * of the log stands in.
 */

/** Proxmox puts a time, the id of a replication job, the other node or a level before what a program has printed. */
const PREFIX =
  /^(?:\d{4}-\d\d-\d\d \d\d:\d\d:\d\d )?(?:\d+-\d+: )?(?:\(remote_\w+\) )?(?:INFO: |(ERROR):(?: |$))?(?:migration aborted \(duration [\d:]+\): )?/;
/** LXC's long format has a time and a place in its source before the message. */
const LXC_PREFIX = /^lxc\S* (?:\S+ ){1,2}ERROR +\S+ - \S+ - /;

const anyOf = (...patterns: readonly RegExp[]) => new RegExp(patterns.map(({ source }) => source).join('|'), 'i');

/** LVM says this of every new volume in an over-provisioned thin pool, however much space is free. */
export const THIN_POOL_ADVICE =
  /protection against thin pools running out|Set activation\/thin_pool_autoextend|Sum of all thin volume sizes/;

/** These lines are never the cause, whatever words they hold: names, stack traces, and faults that were survived. */
const NO_CAUSE = anyOf(
  THIN_POOL_ADVICE,
  /^(?:TASK (?:OK|ERROR|WARNINGS)|# |WARN: |Failed at |starting new backup job|(?:CT|VM) Name:|end replication job|no content$)/,
  /^(?:mode failure - |delete stale replication snapshot|(?:in|ex)clud\w+ |skipping |run: |notified via|could not notify)/,
  /^at \S+ line \d+|\bcalled at \S+ line \d+|\(pending change\?\)$|trying to continue|^[\W_]*$/,
  /(?:file changed as we read it|file removed before we read it|socket ignored)$|^file has vanished|^Backup job finished/,
);

/** Each program that reads `user.cfg` warns of the entries that it skips, such as the rights of a deleted token. */
const USER_CONFIG_WARNING = /(?:: )?user config - (?:ignore|invalid) .*/;

/** These lines report progress, unless they also read like an error. */
const PROGRESS = anyOf(
  /^(?:task started by HA|generating cloud-init|swtpm_setup: (?:Not overwriting|Starting)|trying |OK$|\d+%|\d\d:\d\d:\d\d )/,
  /^(?:(?:guest|volumes) =>|(?:freeze|thaw) guest|using \w+ transmission|(?:full|incremental) s(?:ync|end)|send from)/,
  /^(?:total (?:estimated|bytes)|TIME +SENT|delete previous|successfully|status = |backup (?:mode|started|finished)|finished backup|ionice|bandwidth)/,
  /^(?:creat(?:e|ing)|cleanup|stopping|suspend(?:ing)?|resum(?:e|ing)|(?:re)?start(?:ing|ed)?|issuing|aborting) /,
  /^(?:pruned?|remov(?:e|ing)|adding|marking|archive file|(?:first|final) sync|guest is online|got global|pending config\w+) /,
  /^(?:root\.\w*pxar|Logical volume "[^"]*" (?:created|successfully))/,
);

/** A program prints such words when it gives up. Each word stands by itself, and not in the name of a guest or a file. */
const FAILURE_WORDS = new RegExp(
  String.raw`(?<![\w/.-])(?:error|fatal|failed|failure|cannot|can't|couldn't|unable to|no (?:space|such|route)|` +
    'out of (?:space|memory)|denied|refused|exceeded|timed out|connection (?:reset|closed)|' +
    'invalid|unknown|unsupported|unreachable|insufficient|missing|wrong|busy|already exists|' +
    String.raw`(?:is|are|does|did|may|could) not|not (?:permitted|supported|allowed|found|enough))(?![\w/-])`,
  'i',
);

/** These lines only say that something failed, or follow from another error. */
const ECHO = anyOf(
  /' failed: (?:exit code|got signal) \d+$|^command '(?!.*' failed)|exited with (?:code|status) \d+$|- check log$/,
  /^(?:job errors|migration (?:aborted|problems)|startup for container '\d+' failed)$|^migration finished with problems/,
  /previous errors|exiting now|broken pipe|signal received|^send\/receive failed|^found stale volume|failed to read from stream/,
  /Failed to (?:run lxc\.hook|(?:initialize|spawn|setup) container)|error occurred in another process|due to QEMU startup error/,
);

/** Other echoes still say at which step the work ended, such as a hook script or an upload. */
const BARE_STATUS = /^(?:command '|job errors|migration |start(?:up)? )|- check log$/;
/** A warning stands in where there is no error. What ZFS calls a warning when it cannot read a disk is an error. */
const WARNING = /\bwarning:(?! cannot send )/i;
/** Whatever fails after this line fails in the clean-up of a migration. */
const CLEANUP_BEGINS = /^aborting phase \d/;
const NAMES_ITS_PROGRAM = /^(?!.*\b[Ww]arning:)[a-z_][\w.-]*: /;

const MAX_ERRORS = 3;
const MAX_LINES_OF_ERROR = 3;
const MAX_LINE_LENGTH = 280;
const MAX_COMMAND_LENGTH = 70;

interface Message {
  readonly kind: 'error' | 'echo' | 'other';
  /** Its first line and those that continue it. */
  readonly lines: string[];
}

/**
 * Returns the first real errors in Proxmox's own words, masked. `status` is the error with which the work ended, and is
 * left out only where it adds nothing. A secret of several lines must be masked before, where the whole log is read.
 */
export function firstErrorLines(status: string, log: readonly string[] = []): string[] {
  const ending = status
    .split('\n')
    .map((line) => line.replace(USER_CONFIG_WARNING, '').trim())
    .filter((line, index) => line !== '' && (index === 0 || !NO_CAUSE.test(line)));
  const isTelling = ending.some((line) => !onlySaysItFailed(line));
  const messages = readMessages(log).filter(({ lines }) => !lines.every((line) => status.includes(line)));
  const errors = pickErrors(messages, isTelling ? MAX_ERRORS - 1 : MAX_ERRORS);
  const shown = errors.length > 0 || isTelling ? errors : pickLastWords(messages);
  const lines = shown.flatMap((message) => message.lines);
  if (isTelling || errors.length === 0 || !BARE_STATUS.test(status))
    lines.push(...firstAndLast(ending, MAX_LINES_OF_ERROR + 1));
  return lines.map((line) => cutMiddle(shortenQuotedCommand(maskSecrets(line))));
}

export const joinErrorLines = (lines: readonly string[]): string =>
  lines.map((line, index) => (index === lines.length - 1 || line.endsWith(':') ? line : `${line} ·`)).join(' ');

/** Says whether a status such as `job errors` leaves the cause to the log. */
export const onlySaysItFailed = (status: string): boolean => ECHO.test(status) || status.endsWith(' failed');

function readMessages(log: readonly string[]): Message[] {
  const messages: Message[] = [];
  let open: Message | undefined;
  for (const line of log) {
    const [prefix = '', level] = PREFIX.exec(line) ?? [];
    const printed = line.slice(prefix.length);
    const text = printed.replace(LXC_PREFIX, '').trim();
    if (CLEANUP_BEGINS.test(text) && messages.length > 0) break;
    if (text === '' || USER_CONFIG_WARNING.test(text)) continue;
    const kind = classifyLine(text, level !== undefined || LXC_PREFIX.test(printed));
    if (open && kind && kind !== 'echo' && continues(open, printed)) {
      open.lines.push(text);
      continue;
    }
    open = kind && { kind, lines: [text] };
    if (open) messages.push(open);
  }
  return messages;
}

function classifyLine(text: string, isMarkedAsError: boolean): Message['kind'] | undefined {
  if (NO_CAUSE.test(text)) return undefined;
  if (ECHO.test(text)) return 'echo';
  if (WARNING.test(text)) return 'other';
  if (isMarkedAsError || FAILURE_WORDS.test(text)) return 'error';
  return PROGRESS.test(text) ? undefined : 'other';
}

/** A line continues an error if it is indented or announced. ZFS also breaks its sentences after such words as these. */
function continues({ kind, lines }: Message, line: string): boolean {
  if (kind !== 'error' || lines.length >= MAX_LINES_OF_ERROR) return false;
  return /^(?:\s|caused by|must )/i.test(line) || /(?:[:,]| not| modified)$/.test(lines.at(-1) ?? '');
}

/** A cause need not read like an error, so what a program said just before the errors or last of all is shown too. */
function pickErrors(messages: readonly Message[], count: number): Message[] {
  const first = messages.findIndex(({ kind }) => kind === 'error');
  if (first < 0) return [];
  const errors = withoutRepeats(messages.filter(({ kind }) => kind === 'error'));
  const last = messages.slice(first).findLast(({ kind }) => kind !== 'echo');
  const ifFromProgram = (message?: Message) =>
    message?.kind === 'other' && NAMES_ITS_PROGRAM.test(message.lines.join()) ? [message] : [];
  return [...ifFromProgram(messages[first - 1]), ...firstAndLast(errors, count), ...ifFromProgram(last)];
}

/** Where nothing reads like an error, the cause is most likely what was said last, or else the first echo of it. */
function pickLastWords(messages: readonly Message[]): Message[] {
  const others = withoutRepeats(messages.filter(({ kind }) => kind === 'other').slice(-MAX_ERRORS));
  const echoes = messages.filter(({ kind }) => kind === 'echo').slice(0, others.length > 0 ? 1 : 2);
  return messages.filter((message) => others.includes(message) || echoes.includes(message));
}

/** One error may come for each of a thousand files, and vzdump repeats it behind the number of the guest. */
function withoutRepeats(messages: readonly Message[]): Message[] {
  const gist = ({ lines }: Message) =>
    lines
      .join(' ')
      .replace(/^Backup of VM \d+ failed - |\d+/g, '')
      .split(' ')
      .filter((word) => !word.includes('/'))
      .join(' ');
  return [...Map.groupBy(messages, gist).values()].flatMap((alike) => alike.slice(0, 1));
}

function firstAndLast<T>(items: readonly T[], count: number): T[] {
  return items.length <= count ? [...items] : [...items.slice(0, count - 1), ...items.slice(-1)];
}

/** Proxmox repeats the whole command that failed. This keeps only its programs: `command 'pvesm export … | ssh …' failed`. */
export function shortenQuotedCommand(line: string): string {
  const [, before, rest] = /^(.*?command ')(.*)$/.exec(line) ?? [];
  if (before === undefined || rest === undefined) return line;
  const end = rest.includes("' failed") ? rest.indexOf("' failed") : rest.length;
  if (end <= MAX_COMMAND_LENGTH) return line;
  const commands = rest.slice(0, end).replace('set -o pipefail && ', '').split(' | ');
  const programs = commands.map((command) => /^(?:\/usr)?(?:\/s?bin\/)?(\S*(?: [a-z]+(?= |$))?)/.exec(command)?.[1]);
  return `${before}${programs.join(' … | ')} …${rest.slice(end)}`;
}

/** The reason often stands at the very end, behind a long path or option. */
function cutMiddle(line: string): string {
  if (line.length <= MAX_LINE_LENGTH) return line;
  return `${line.slice(0, MAX_LINE_LENGTH / 2)} … ${line.slice(-MAX_LINE_LENGTH / 2)}`.toWellFormed();
}
