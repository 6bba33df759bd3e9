import type { News, NewsKind } from '../../../core/news.ts';
import { count, sentence } from '../../../core/text/format.ts';
import { someOf } from '../guest-names.ts';
import { type Damage, keyOf, placeOf, type Run, type Trouble, type Work } from './memory.ts';

/** What is said of the jobs of a backup server. */

export type Untold = Omit<News, 'cluster'>;

const KINDS: Readonly<Record<Work, readonly [good: NewsKind, bad: NewsKind]>> = {
  verify: ['backup-verify-finished', 'backup-verify-failed'],
  prune: ['datastore-prune-finished', 'datastore-prune-failed'],
  gc: ['datastore-gc-finished', 'datastore-gc-failed'],
  sync: ['backup-sync-finished', 'backup-sync-failed'],
  'tape-backup': ['backup-succeeded', 'backup-failed'],
};

const WORDS: Readonly<Record<Work, string>> = {
  verify: 'Verification',
  prune: 'Prune',
  gc: 'Garbage collection',
  sync: 'Sync',
  'tape-backup': 'Tape backup',
};

/** Damaged backups that a card names one by one, and that the facts list. */
const NAMED = 3;
const LISTED = 50;

const UNREACHABLE = /connect|timed? ?out|no route|unreachable|dns error/i;
const FULL = /no space left|ENOSPC|quota exceeded/i;

function about(run: Run, way?: string): string {
  const { remote, namespace } = run.facts;
  if (typeof namespace === 'string') return `datastore ${run.datastore}, namespace ${namespace}`;
  const other = way ?? (typeof remote === 'string' ? `with ${remote}` : undefined);
  return other ? `datastore ${run.datastore} ${other}` : `datastore ${run.datastore}`;
}

/** The id of a prune job is only its namespace. */
function jobName({ id, name, work, isUnscheduled }: Run): string | null {
  if (isUnscheduled) return null;
  return (work === 'prune' ? name : id) || null;
}

const common = (run: Run) => ({
  at: run.at,
  ...(run.startedAt === undefined ? {} : { startedAt: run.startedAt, endedAt: run.at }),
  jobId: jobName(run),
});

const factsOf = ({ server, datastore, facts }: Run) => ({ server, datastore, ...facts });

/** A run that went well: a note, or with `incident` the end of that alert. */
export function goodNews(run: Run, incident?: string): Untold {
  const { work, doubtful, facts } = run;
  return {
    kind: KINDS[work][0],
    severity: doubtful ? 'warning' : 'info',
    phase: incident ? 'ends' : 'note',
    // Under the key of the job, "Verification OK" would stand in the thread of backups that are still damaged.
    incident: incident ?? `${keyOf(run)}/ran`,
    ...common(run),
    text: [
      `${WORDS[work]} ${doubtful ? 'done with warnings' : 'OK'}: ${about(run)}`,
      ...(typeof facts.stillBadChunks === 'number' ? [`${facts.stillBadChunks} chunks are damaged.`] : []),
    ].join('\n'),
    facts: factsOf(run),
  };
}

export function badNews(trouble: Trouble, phase: 'opens' | 'goes-on'): Untold {
  const { incident, run, way, damage, names, newReason } = trouble;
  const reason = reasonOf(trouble);
  // The first ones are what the alert was posted for, also when their names come a moment later.
  const parts = [
    ...(damage ? [...laterBackups(damage), ...namelessRuns(damage).slice(1)] : []),
    ...names.slice(1),
    ...(newReason && !damage ? [newReason] : []),
  ];
  return {
    kind: KINDS[run.work][1],
    severity: run.doubtful ? 'warning' : 'error',
    phase,
    incident,
    ...common(run),
    cause: causeOf(run) ?? incident,
    parts,
    text: [
      `${WORDS[run.work]} FAILED: ${about(run, way)}`,
      ...(reason ? [sentence(reason)] : []),
      damage
        ? `Next: back up the guests of the damaged backups again. Then delete these on ${run.server}, or verify them again.`
        : `Next: read the task log on backup server ${run.server}.`,
    ].join('\n'),
    facts: {
      ...factsOf(run),
      ...(reason ? { reason } : {}),
      ...(way ? { direction: way.split(' ')[0]! } : {}),
      ...(damage?.backups.length ? { snapshots: damage.backups.slice(0, LISTED) } : {}),
    },
  };
}

const laterBackups = ({ later, backups }: Damage): string[] => later.filter((one) => backups.includes(one));

/** Where neither logs nor lists name any backup, each run that finds damage may have found another one. */
const namelessRuns = ({ backups, unnamed }: Damage): string[] =>
  backups.length > 0 ? [] : unnamed.filter((one) => one.startsWith('UPID:'));

/** What stays the same while a job fails for one reason: addresses, chunks and times change from run to run. */
export function gistOf({ reason = '' }: Run): string {
  if (FULL.test(reason)) return 'full';
  if (UNREACHABLE.test(reason)) return 'unreachable';
  const words = reason.toLowerCase().split(/\s+/);
  return words.filter((word) => !/[\d/]/.test(word)).join(' ');
}

function reasonOf({ run, damage, groups = [] }: Trouble): string | undefined {
  if (damage?.backups.length) {
    // What was found last is the news, and must not hide in "and 5 more".
    const backups = [...new Set([...laterBackups(damage).reverse(), ...damage.backups])];
    return `${count(backups.length, 'backup')} damaged: ${someOf(backups, NAMED)}`;
  }
  const runs = damage ? namelessRuns(damage).length : 0;
  if (runs > 1) return `damage found again, in ${runs} runs so far: their task logs name the backups`;
  const [first] = groups;
  if (first && groups.length > 1) return `${count(groups.length, 'group')} not synced, the first: ${first}`;
  return first ?? run.reason;
}

/** Jobs fail together when their datastore is full, or their remote is away. */
function causeOf(run: Run): string | undefined {
  const { reason = '', server, facts } = run;
  if (typeof facts.remote === 'string')
    return UNREACHABLE.test(reason) ? `pbs/${server}/remote/${facts.remote}` : undefined;
  return FULL.test(reason) && run.work !== 'tape-backup' ? `storage/pbs:${placeOf(run)}` : undefined;
}

const ending = ({ incident, run }: Trouble, at: number) =>
  ({
    kind: KINDS[run.work][0],
    severity: 'info',
    phase: 'ends',
    incident,
    at,
    jobId: jobName(run),
    facts: { server: run.server, datastore: run.datastore },
  }) as const;

/** It ends without proof. `why` follows "No longer seen:". */
export const unseenNews = (trouble: Trouble, at: number, why: string): Untold => ({
  ...ending(trouble, at),
  unseen: true,
  text: why,
});

export const failureName = ({ run }: Trouble): string => `failed ${WORDS[run.work].toLowerCase()} of ${about(run)}`;

/** No damaged backup is left. Only those that passed are known to be good. */
export function damageOver(trouble: Trouble, at: number): Untold {
  const { passed = [], gone: missed = [] } = trouble.damage ?? {};
  // One that was named without its namespace was missed in the root, and then found where it is.
  const gone = missed.filter((one) => ![...passed, ...missed].some((other) => other.endsWith(`/${one}`)));
  const where = about(trouble.run);
  const good = `Passed a new verification: ${someOf(passed, NAMED)}`;
  if (gone.length === 0 && passed.length > 0)
    return { ...ending(trouble, at), text: `Verification OK: ${where}\n${good}` };
  if (gone.length === 0) return unseenNews(trouble, at, `${where} lists no backup as damaged any more`);
  const lines = [
    `${count(gone.length, 'damaged backup')} of ${where}`,
    `No longer listed: ${someOf(gone, NAMED)}`,
    ...(passed.length > 0 ? [good] : []),
  ];
  return unseenNews(trouble, at, lines.join('\n'));
}
