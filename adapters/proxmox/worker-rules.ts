import { HOUR, MINUTE } from '../../src/core/basics/time-units.ts';
import { type HungRead, heldWorkers, MAX_HELD_WORKERS, QUIET_FOR } from '../../src/core/cluster/hung-reads.ts';

/**
 * Decides what becomes of a read that has timed out. Unless its worker is known to be free, it has one try left, which
 * must not be spent while the same slow spell lasts. Durations are in seconds.
 */

export interface Situation extends HungRead {
  /** `share` is an NFS or SMB storage, `server` a Backup Server, and `drives` what may have had to wake a disk. */
  readonly kind: 'share' | 'server' | 'storage' | 'zfs' | 'drives' | 'journal';
  /** The time since its last try. */
  readonly age: number;
  /** The node's other reads that have timed out, and may still hold a worker. */
  readonly others: readonly (HungRead & Pick<Situation, 'kind' | 'isAway'>)[];
  /** Somebody has asked for another try, or has even confirmed that the hang is over. */
  readonly person: 'asked' | 'confirmed' | undefined;
  /** How many workers the node program sees waiting, if it can tell. */
  readonly held: number | undefined;
  readonly hasRebooted: boolean;
  /** pvestatd no longer reports a storage that the read waits for. */
  readonly isAway: boolean;
  /** pvestatd has made a report since the last try. */
  readonly isReported: boolean;
  /** Roughly how many processes wait for a disk or a share, by the load average, and for how long none has. */
  readonly waiting: number | undefined;
  readonly calmFor: number;
  /** The time since the long backups ended that ran at the last try. It is 0 while they run. */
  readonly sinceBackup: number | undefined;
  readonly isBackupRunning: boolean;
}

/**
 * - `forget`: the hang is over.
 * - `release`: its workers are free, but it stays held back until a try succeeds.
 * - `try`: it is sent again, if that leaves a worker.
 * - `insist`: it is sent again although both places are taken, since a person or the load shows that one worker is free.
 */
export type Decision = 'forget' | 'release' | 'try' | 'insist' | 'wait';

export const LONGEST_SPELL = 6.5 * HOUR;
/** Proxmox gives a Backup Server 120 s for a list, after 7 s to activate it. */
const BACKUP_SERVER_LIMIT = 130;
const SETTLES_IN = 30 * MINUTE;
/** This is as far as can be from a spell that comes every night. */
const NEVER_CALM_AFTER = 12 * HOUR;

/** The first row that applies decides. */
// biome-ignore format: this is a table
const RULES: readonly (readonly [when: string, Decision, applies: (s: Situation) => unknown])[] = [
  ['the node has rebooted',                     'forget',  (s) => s.hasRebooted],
  ['Proxmox has given up on the Backup Server', 'forget',  (s) => s.kind === 'server' && !s.held && s.age >= BACKUP_SERVER_LIMIT],
  ['only one worker is left',                   'wait',    (s) => (s.held ?? 0) >= MAX_HELD_WORKERS],
  ['it holds no worker, and has had a pause',   'try',     (s) => s.workers === 0 && (s.person || s.at === s.since || s.age >= 5 * MINUTE)],
  ['it holds no worker',                        'wait',    (s) => s.workers === 0],
  ['the node program finds all workers free',   'release', (s) => s.held === 0 && !mayBeOverlooked(s)],
  ['pvestatd misses its storage',               'wait',    (s) => s.isAway && !(s.person && s.subject === 'storages')],
  ['pvestatd reports its storage again',        'forget',  (s) => s.wasAway && !s.isAway],
  ['a person has seen that the hang is over',   'insist',  (s) => s.person === 'confirmed'],
  ['the waiting worker is that of another',     'release', (s) => s.held && isAnotherToBlame(s)],
  ['the node program sees a worker wait',       'wait',    (s) => s.held],
  ['an overload of disks and a share is over',  'insist',  (s) => hasOverloadEnded(s)],
  ['a dropped line has used up both places',    'insist',  (s) => areBothCutOff(s) && s.waiting !== undefined && !isBusy(s)],
  ['a person asks, and the spell may be over',  'try',     (s) => s.person && !isBusy(s) && !s.isBackupRunning],
  ['the Backup Server may still answer',        'wait',    (s) => s.kind === 'server'],
  ['the line or the bot went down meanwhile',   'try',     (s) => s.wasCutOff ?? !s.isBackupRunning],
  ['the next try asks for no line of the log',  'try',     (s) => s.kind === 'journal'],
  ['the node may simply never be calm',         'try',     (s) => s.isReported && s.age >= NEVER_CALM_AFTER],
  ['a process still waits, or a backup runs',   'wait',    (s) => !s.isReported || isBusy(s) || s.isBackupRunning],
  ['the drives are still awake',                'try',     (s) => s.kind === 'drives' && s.waiting !== undefined],
  ['the disks of the node are calm',            'try',     (s) => isOfOwnDisks(s) && isCalm(s) && s.age >= SETTLES_IN],
  ['the backup that slowed it is over',         'try',     (s) => (s.sinceBackup ?? 0) >= SETTLES_IN],
  ['the processes that waited have gone on',    'try',     (s) => s.wasBusy && isCalm(s) && s.sinceBackup === undefined && s.age >= SETTLES_IN],
  ['a slow spell would be over by now',         'try',     (s) => s.age >= LONGEST_SPELL],
];

export function decide(situation: Situation): { readonly why: string; readonly decision: Decision } {
  const [why, decision] = RULES.find(([, , applies]) => applies(situation)) ?? ['the slow spell may last', 'wait'];
  return { why, decision };
}

const isCalm = ({ calmFor }: Situation): boolean => calmFor >= 10 * MINUTE;
export const isBusy = ({ waiting = 0 }: Pick<Situation, 'waiting'>): boolean => waiting >= 0.9;
const isOfOwnDisks = ({ kind, subject }: Situation): boolean =>
  kind === 'zfs' || kind === 'drives' || subject === 'storage/local';

/** Returns what to remember of the load. On a node that was calm from the start, a later load has another cause. */
export function signsOfLoad(read: Situation): Pick<HungRead, 'wasBusy' | 'seemsSlow'> {
  const { wasBusy = isBusy(read), sinceBackup = Infinity, seemsSlow, others } = read;
  // A later timeout gets its own time to pass before this one counts as a hang.
  const isStuck = others.some(({ at }) => read.at + read.age - at >= QUIET_FOR);
  const isAtRest = wasBusy ? !isBusy(read) : !isStuck && (seemsSlow || isCalm(read));
  return { wasBusy, seemsSlow: isAtRest || sinceBackup < SETTLES_IN };
}

/** Linux counts a process that waits for NFS or SMB in the load. So the share's worker is free, even if the disks hang. */
function hasOverloadEnded(read: Situation): boolean {
  const share = read.others.find(({ kind, isAway }) => kind === 'share' && !isAway);
  if (!share || !isOfOwnDisks(read) || !holdBothPlaces(read) || read.isBackupRunning) return false;
  return isCalm(read) && [read, share].some(({ wasBusy }) => wasBusy);
}

/** A worker that waits for FUSE looks idle to the node program. pvestatd hangs on such a storage too, and misses it. */
const mayBeOverlooked = ({ kind, wasHeld, isAway, isReported }: Situation): boolean =>
  kind === 'storage' && !wasHeld && (isAway || !isReported);

/** A wrong guess is safe, since the other read goes on counting for that worker. */
function isAnotherToBlame({ subject, at, others, isReported }: Situation): boolean {
  if (!subject.startsWith('storage')) return others.some((one) => one.wasAway || (one.wasHeld && one.at < at - MINUTE));
  // A worker that hangs also takes along the reads that it has accepted in the same instant.
  return isReported && others.some((one) => one.wasAway || one.at < at + MINUTE);
}

const holdBothPlaces = (read: Situation): boolean =>
  heldWorkers([read, ...read.others], read.node) === MAX_HELD_WORKERS;

const areBothCutOff = (read: Situation): boolean =>
  holdBothPlaces(read) && [read, ...read.others].every(({ wasCutOff }) => wasCutOff);
