import { type AfterStep, causeAbove, printedIn, stepAfterArchive } from './failure-cause.ts';

/**
 * Reads the log of a vzdump task, and the same lines as a notification repeats them:
 * `103: 2026-11-14 02:00:03 INFO: …`. Never throws; what was cut off is simply not there.
 */

export interface GuestBackup {
  vmid: number;
  type?: 'lxc' | 'qemu';
  name?: string;
  /** todo: never tried. open: begun, and the log says no more. */
  result: 'ok' | 'failed' | 'todo' | 'open';
  seconds?: number;
  /** As exact as the log is: sizes are rounded there. */
  bytes: number | null;
  archive: string | null;
  error?: string;
  /** The whole error line, when `error` is a cause found above it. */
  fullError?: string;
  /** What was logged as a warning while it was backed up. */
  warnings?: string[];
  /** Its guest agent was asked to thaw its file systems. */
  thawed?: true;
  /** Its archive is there; what failed after that, and why. */
  after?: { step: AfterStep; error: string };
  /** Why its file systems were not frozen: a restore then is as after a power cut. */
  notFrozen?: string;
  /** Why they could not be thawed: everything in it that writes may hang from then on. */
  notThawed?: string;
}

export interface VzdumpLog {
  readonly command?: Command;
  readonly guests: readonly GuestBackup[];
  readonly pruned: number;
  readonly warnings: readonly string[];
  readonly protected: boolean;
  /** Between the first `started at` and the last `finished at`, by the node's clock. */
  readonly durationSeconds?: number;
  /** `OK`, `WARNINGS: 1` or the error, of the line `TASK …`; undefined: the log has no end. */
  readonly exit?: string;
  /** `ERROR:` lines that belong to no guest. */
  readonly errors: readonly string[];
  /** The last line that no guest and not vzdump itself accounts for: what a hook script of the job said. */
  readonly printed?: string;
}

export interface Command {
  readonly text: string;
  readonly vmids: readonly number[];
  readonly all: boolean;
  readonly scheduled: boolean;
  readonly storage?: string;
  readonly pool?: string;
  readonly mode?: string;
}

interface Begun extends GuestBackup {
  begun?: number;
  /** Bytes of its disks. */
  disks?: number;
}

/** tar may name hundreds of changed files after the one that it could not read. */
const ABOVE = 200;

interface Reading {
  command?: Command;
  guests: Begun[];
  external: number[];
  now?: Begun;
  /** Lines since the guest began that may hold a cause. */
  above: string[];
  pruned: number;
  warnings: string[];
  protected: boolean;
  first?: number;
  last?: number;
  exit?: string;
  errors: string[];
  printed?: string | undefined;
}

const STAMP = String.raw`(\d{4})-(\d\d)-(\d\d) (\d\d):(\d\d):(\d\d)`;
const TIME = new RegExp(STAMP);

/** Lines that nobody needs once they are read: progress, volumes, the client's command line. */
const NOISE =
  /^INFO: +(\d+% |run: |include disk|include mount|including mount|excluding |status = |ionice|issuing guest-agent 'fs-freeze'|started backup task|resuming VM|set max number|Client name|Starting backup|Upload|Downloading|adding notes|create storage snapshot|cleanup temporary|removing backup|prune older)/;
export function noisy(line: string): boolean {
  return NOISE.test(line) && !/^INFO: +include disk/.test(line);
}

export function readVzdumpLog(lines: readonly string[]): VzdumpLog {
  const reading: Reading = {
    guests: [],
    external: [],
    above: [],
    pruned: 0,
    warnings: [],
    protected: false,
    errors: [],
  };
  for (const line of lines) {
    const stamped = /^\d+: (\d{4}-\d\d-\d\d \d\d:\d\d:\d\d) (.*)$/.exec(line);
    read(reading, stamped ? stamped[2]! : line, stamped ? local(stamped[1]!) : undefined);
  }
  close(reading);
  const { command, guests, external, pruned, warnings, first, last, exit, errors, printed } = reading;
  const tried = new Set([...guests.map(({ vmid }) => vmid), ...external]);
  const todo = (command?.vmids ?? []).filter((vmid) => !tried.has(vmid));
  return {
    ...(command ? { command } : {}),
    guests: [
      ...guests.map(bare),
      ...todo.map((vmid) => ({ vmid, result: 'todo' as const, bytes: null, archive: null })),
    ],
    pruned,
    warnings,
    protected: reading.protected,
    ...(first !== undefined && last !== undefined && last >= first ? { durationSeconds: last - first } : {}),
    ...(exit === undefined ? {} : { exit }),
    errors,
    ...(printed === undefined ? {} : { printed }),
  };
}

/** What an object answers is what the line changes. */
type Handler = (reading: Reading, found: RegExpExecArray, at: number | undefined) => unknown;

const guest =
  (change: (found: RegExpExecArray) => Partial<Begun>): Handler =>
  ({ now }, found) =>
    now ? { now: { ...now, ...change(found) } } : undefined;

const PATTERNS: readonly (readonly [RegExp, Handler])[] = [
  [/^(?:INFO: starting new backup job: )?(vzdump(?: .*)?)$/, (_, [, text]) => ({ command: readCommand(text!) })],
  [/^INFO: skip external VMs: (.*)$/, (to, [, list]) => to.external.push(...numbers(list!))],
  [/^INFO: Starting Backup of VM (\d+) \((lxc|qemu)\)/, begin],
  [/^INFO: (?:CT|VM) Name: (.+)$/, guest(([, name]) => ({ name: name!.trim() }))],
  [/^INFO: Backup started at (.*)$/, (to, [, at]) => mark(to, local(at!))],
  [/^INFO: include disk '[^']*' '[^']*' ([\d.]+)([KMGT])$/, disk],
  [/^INFO: creating (?:vzdump|Proxmox Backup Server) archive '(.+)'$/, guest(([, archive]) => ({ archive: archive! }))],
  [/^INFO: archive file size: ([\d.]+) ?([KMGT]?)i?B$/, guest(([, n, unit]) => ({ bytes: size(n!, unit!) }))],
  [/^INFO: \S+: had to (?:backup|upload) .*? of ([\d.]+) ([KMGT]?)i?B/, uploaded],
  [/^INFO: pruned (\d+) backup/, ({ pruned }, [, count]) => ({ pruned: pruned + Number(count) })],
  [/^INFO: marking backup as protected/, () => ({ protected: true })],
  [/^(?:INFO: )?WARN: (.*)$/, warn],
  [/^INFO: issuing guest-agent 'fs-thaw'/, guest(() => ({ thawed: true }))],
  [/^INFO: Finished Backup of VM (\d+) \((\d+):(\d\d):(\d\d)\)/, finish],
  [/^INFO: Backup finished at (.*)$/, (to, [, at]) => mark(to, local(at!))],
  [
    /^INFO: skipping guest-agent 'fs-freeze', agent configured but not running/,
    guest(() => ({ notFrozen: 'its guest agent does not run' })),
  ],
  [/^ERROR: Backup of VM (\d+) failed(?: - (.*))?$/, fail],
  [/^INFO: Failed at (.*)$/, failedAt],
  [/^ERROR: (.*)$/, errorLine],
  [/^TASK ERROR: (.*)$/, (_, [, error]) => ({ exit: error!.trim() })],
  [/^TASK (OK|WARNINGS: \d+)$/, (_, [, exit]) => ({ exit: exit! })],
];

function read(reading: Reading, line: string, at: number | undefined): void {
  if (at !== undefined) mark(reading, at);
  for (const [pattern, handle] of PATTERNS) {
    const found = pattern.exec(line);
    if (!found) continue;
    const change = handle(reading, found, at);
    if (typeof change === 'object' && change !== null) Object.assign(reading, change);
    return;
  }
  if (!/\S/.test(line)) return;
  if (reading.now) reading.above = [...reading.above.slice(1 - ABOVE), line];
  else if (reading.errors.length === 0) reading.printed = printedIn(line) ?? reading.printed;
}

function mark(reading: Reading, at: number | undefined): void {
  if (at === undefined) return;
  reading.first ??= at;
  reading.last = at;
  if (reading.now) reading.now.begun ??= at;
}

function begin(reading: Reading, [, vmid, type]: RegExpExecArray, at: number | undefined): void {
  close(reading);
  reading.above = [];
  reading.printed = undefined;
  reading.now = {
    vmid: Number(vmid),
    type: type as 'lxc' | 'qemu',
    result: 'open',
    bytes: null,
    archive: null,
    ...(at === undefined ? {} : { begun: at }),
  };
}

/** A VM on PBS prints no archive size: its disks are what is kept. */
function disk({ now }: Reading, [, count, unit]: RegExpExecArray): void {
  if (now) now.disks = (now.disks ?? 0) + size(count!, unit!);
}

function uploaded({ now }: Reading, [, count, unit]: RegExpExecArray): void {
  if (now) now.bytes = (now.bytes ?? 0) + size(count!, unit!);
}

function warn({ now, warnings }: Reading, [, warning]: RegExpExecArray): Partial<Reading> | undefined {
  warnings.push(warning!.trim());
  return now ? { now: { ...now, warnings: [...(now.warnings ?? []), warning!.trim()] } } : undefined;
}

function finish(reading: Reading, [, vmid, hours, minutes, seconds]: RegExpExecArray): void {
  const guest = current(reading, Number(vmid));
  guest.result = 'ok';
  guest.seconds = Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
  guest.bytes ??= guest.disks ?? null;
  close(reading);
}

function fail(reading: Reading, [, vmid, said]: RegExpExecArray, at: number | undefined): void {
  const guest = current(reading, Number(vmid));
  const error = said?.trim() || 'no reason given';
  const cause = causeAbove(reading.above, error);
  const after = stepAfterArchive(error);
  if (after) {
    guest.bytes ??= guest.disks ?? null;
    Object.assign(guest, { result: 'ok', after: { step: after, error: cause ?? error } });
  } else Object.assign(guest, { result: 'failed', bytes: null, archive: null, error: cause ?? error });
  if (cause) guest.fullError = error;
  if (at !== undefined && guest.begun !== undefined) guest.seconds = Math.max(0, at - guest.begun);
  close(reading);
  reading.above = [];
}

function failedAt(reading: Reading, [, text]: RegExpExecArray): void {
  const at = local(text!);
  const guest = reading.guests.at(-1);
  if (at === undefined) return;
  if (guest?.result === 'failed' && reading.last !== undefined) guest.seconds ??= Math.max(0, at - (guest.begun ?? at));
  reading.last = at;
}

/** What belongs to a guest is told with it, also when its backup is good in the end. */
function errorLine({ now, above, errors }: Reading, [line, said]: RegExpExecArray): Partial<Reading> | undefined {
  const error = said!.trim();
  if (!now || /^Backup job failed - /.test(error)) {
    errors.push(error.replace(/^Backup job failed - /, ''));
    return undefined;
  }
  const why = error.replace(/^(unable to (freeze|thaw) guest fs|VM \d+ \w+ command '[^']*' failed) - /, '');
  if (/thaw guest fs|guest-fsfreeze-thaw/.test(error)) return { now: { ...now, notThawed: why } };
  if (/freeze guest fs|guest-fsfreeze-/.test(error)) return { now: { ...now, notFrozen: why } };
  return { above: [...above.slice(1 - ABOVE), line] };
}

/** The guest that is being backed up; of one that no longer exists there is no `Starting Backup` line (PVE 9.2). */
function current(reading: Reading, vmid: number): Begun {
  if (reading.now?.vmid !== vmid) {
    close(reading);
    reading.now = { vmid, result: 'open', bytes: null, archive: null };
  }
  return reading.now!;
}

function close(reading: Reading): void {
  if (reading.now) reading.guests.push(reading.now);
  delete reading.now;
}

function bare({ begun: _, disks: __, ...guest }: Begun): GuestBackup {
  return guest;
}

function readCommand(text: string): Command {
  const words = text.match(/(?:'[^']*'|"[^"]*"|\\.|[^\s'"\\])+/g) ?? [];
  const options = new Map<string, string>();
  const vmids: number[] = [];
  let option: string | undefined;
  for (const word of words.slice(1)) {
    if (word.startsWith('--')) option = word.slice(2);
    else if (option !== undefined) {
      options.set(option, word.replace(/'([^']*)'|"([^"]*)"|\\(.)/g, '$1$2$3'));
      option = undefined;
    } else vmids.push(...numbers(word));
  }
  const [storage, pool, mode] = ['storage', 'pool', 'mode'].map((name) => options.get(name));
  return {
    text,
    vmids,
    all: options.get('all') === '1',
    scheduled: options.get('quiet') === '1',
    ...(storage ? { storage } : {}),
    ...(pool ? { pool } : {}),
    ...(mode ? { mode } : {}),
  };
}

function numbers(list: string): number[] {
  return list
    .split(/[\s,;]+/)
    .filter((word) => /^\d+$/.test(word))
    .map(Number);
}

/** `14.40` `G`: powers of 1024, also where Proxmox writes `GB`. */
export function size(count: string, unit: string): number {
  const power = unit ? 'KMGT'.indexOf(unit.toUpperCase()) + 1 : 0;
  return Math.floor(Number(count) * 1024 ** power);
}

/** Seconds of a local time of the node; only differences mean anything, its zone is not told. */
function local(text: string): number | undefined {
  const found = TIME.exec(text);
  if (!found) return undefined;
  const [year, month, day, hour, minute, second] = found.slice(1).map(Number) as [
    number,
    number,
    number,
    number,
    number,
    number,
  ];
  return Date.UTC(year, month - 1, day, hour, minute, second) / 1000;
}
