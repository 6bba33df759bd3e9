import { MINUTE } from '../../src/core/basics/time-units.ts';
import { type HungRead, MAX_HELD_WORKERS } from '../../src/core/cluster/hung-reads.ts';

/** Decides what becomes of a read that has timed out: it is repeated once its worker is free. Durations are in seconds. */

export interface Situation extends HungRead {
  /** `server` is a Backup Server, and `storage` any other storage that is no NFS or SMB share. */
  readonly kind: 'server' | 'storage' | 'other';
  /** The time since its last try. */
  readonly age: number;
  /** The node's other reads that have timed out, and may still hold a worker. */
  readonly others: readonly HungRead[];
  /** Somebody's command waits for it, or they have asked for another try, or even confirmed that the hang is over. */
  readonly person: 'waits' | 'asked' | 'confirmed' | undefined;
  /** How many workers wait: as the node program sees it, or with `isMeasured`, at most. */
  readonly held: number | undefined;
  readonly hasRebooted: boolean;
  /** pvestatd no longer reports a storage that the read waits for. */
  readonly isAway: boolean;
  /** pvestatd has made a report since the last try. */
  readonly isReported: boolean;
}

/**
 * - `forget`: the hang is over.
 * - `release`: its workers are free, but it stays held back until a try succeeds.
 * - `try`: it is sent again, if that leaves a worker.
 * - `insist`: it is sent again although both places are taken, since a person or a measurement shows that one worker is free.
 */
export type Decision = 'forget' | 'release' | 'try' | 'insist' | 'wait';

/** Proxmox gives a Backup Server 120 s for a list, after 7 s to activate it. */
const BACKUP_SERVER_LIMIT = 130;
/** Where the reads of a measurement are refused, the second place allows one try. */
const BLIND_TRY_AFTER = 30 * MINUTE;

/** The first row that applies decides. */
// biome-ignore format: this is a table
const RULES: readonly (readonly [when: string, Decision, applies: (s: Situation) => unknown])[] = [
  ['the node has rebooted',                     'forget',  (s) => s.hasRebooted],
  ['Proxmox has given up on the Backup Server', 'forget',  (s) => s.kind === 'server' && !s.held && s.age >= BACKUP_SERVER_LIMIT],
  ['only one worker is left',                   'wait',    (s) => (s.held ?? 0) >= MAX_HELD_WORKERS],
  ['it holds no worker, and has had a pause',   'try',     (s) => s.workers === 0 && hasPaused(s)],
  ['it holds no worker',                        'wait',    (s) => s.workers === 0],
  ['all workers are free',                      'release', (s) => s.held === 0 && !mayBeOverlooked(s)],
  ['pvestatd misses its storage',               'wait',    (s) => s.isAway && !(s.person && s.subject === 'storages')],
  ['pvestatd reports its storage again',        'forget',  (s) => s.wasAway && !s.isAway],
  ['a person has seen that the hang is over',   'insist',  (s) => s.person === 'confirmed'],
  ['the waiting worker is that of another',     'release', (s) => s.held && !s.isMeasured && isAnotherToBlame(s)],
  ['an older hang explains what was measured',  'insist',  (s) => s.held && s.isMeasured && isBesideOlderHang(s) && hasPaused(s)],
  ['a worker waits',                            'wait',    (s) => s.held],
  ['nothing tells whether its worker is free',  'try',     (s) => s.person === 'asked' || (s.isReported && s.age >= BLIND_TRY_AFTER)],
];

export function decide(situation: Situation): { readonly why: string; readonly decision: Decision } {
  const [why, decision] = RULES.find(([, , applies]) => applies(situation)) ?? ['its worker may still wait', 'wait'];
  return { why, decision };
}

const hasPaused = ({ person, at, since, age }: Situation) => person || at === since || age >= 5 * MINUTE;
const isBesideOlderHang = ({ others, since }: Situation) => others.some((one) => one.wasAway || one.since <= since);

/** A worker that waits for FUSE looks idle to the node program. pvestatd hangs on such a storage too, and misses it. */
const mayBeOverlooked = ({ kind, wasHeld, isAway, isReported, isMeasured }: Situation): boolean =>
  kind === 'storage' && !isMeasured && !wasHeld && (isAway || !isReported);

/** A wrong guess is safe, since the other read goes on counting for that worker. */
function isAnotherToBlame({ subject, at, others, isReported }: Situation): boolean {
  if (!subject.startsWith('storage')) return others.some((one) => one.wasAway || (one.wasHeld && one.at < at - MINUTE));
  // A worker that hangs also takes along the reads that it has accepted in the same instant.
  return isReported && others.some((one) => one.wasAway || one.at < at + MINUTE);
}
