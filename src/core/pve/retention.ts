import { DateTime } from 'luxon';
import { DAY, HOUR } from '../basics/time-units.ts';

/** A retention says how many backups of each guest are kept, as Proxmox counts them: `keep-daily=7,keep-weekly=4`. */

export const RETENTION_KINDS = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;
export type RetentionKind = (typeof RETENTION_KINDS)[number];
/** With `all` nothing is ever deleted. A rule in which no count is above 0 means the same. */
export type BackupRetention = 'all' | Readonly<Partial<Record<RetentionKind, number>>>;

/** Proxmox answers with a text, or with an object of texts. The result is undefined if no rule is set. */
export function retentionFromProxmox(
  rule: string | Readonly<Record<string, unknown>> | undefined,
): BackupRetention | undefined {
  if (rule === undefined) return undefined;
  const pairs = typeof rule === 'string' ? splitPairs(rule) : Object.entries(rule);
  const counts = new Map(pairs.map(([kind, count]) => [kind.trim().replace(/^keep-/, ''), Number(count)]));
  if ((counts.get('all') ?? 0) > 0) return 'all';
  const keep: Partial<Record<RetentionKind, number>> = {};
  for (const kind of RETENTION_KINDS) {
    const count = counts.get(kind);
    if (count) keep[kind] = count;
  }
  return Object.keys(keep).length > 0 ? keep : 'all';
}

function splitPairs(rule: string): [string, unknown][] {
  return rule.split(',').map((part) => {
    const [kind = '', count] = part.split('=');
    return [kind, count];
  });
}

/**
 * Reads what somebody typed: `7 daily, 4 weekly`, `7d/4w`, `last 3`, `all`, or Proxmox's own form. The result is undefined
 * if the text is unclear, or if nothing would be kept.
 */
export function readTypedRetention(text: string): BackupRetention | undefined {
  const spellOut = (_: string, count: string, letter: string) =>
    `${count} ${RETENTION_KINDS.find((kind) => kind.startsWith(letter)) ?? letter}`;
  const typed = text
    .toLowerCase()
    .trim()
    .replace(/\b(\d+) ?([hdwmy])\b/g, spellOut);
  if (/^(?:keep-)?all(?:=1)?$/.test(typed)) return 'all';
  const keep: Partial<Record<RetentionKind, number>> = {};
  for (const part of typed.split(/\s*[,/]\s*|\s+and\s+|(?<=\d\s+[a-z]+)\s+(?=\d)/)) {
    const [, before, word = '', after] =
      /^(?:the )?(?:(\d{1,4}) )?(?:keep-)?([a-z]+)(?:[= ](\d{1,4}))?$/.exec(part) ?? [];
    const kind = RETENTION_KINDS.find((candidate) => candidate === word);
    if (!kind || keep[kind] !== undefined) return undefined;
    if (before !== undefined && after !== undefined) return undefined;
    const count = Number(before ?? after);
    if (Number.isNaN(count) || count === 0) return undefined;
    keep[kind] = count;
  }
  return keep;
}

export function retentionParameter(keep: BackupRetention): string {
  if (keep === 'all') return 'keep-all=1';
  const settings: string[] = [];
  for (const kind of RETENTION_KINDS) {
    const count = keep[kind];
    if (count) settings.push(`keep-${kind}=${count}`);
  }
  return settings.join(',');
}

/** Writes a retention for people: `the last 3, 7 daily, 4 weekly`. */
export function describeBackupRetention(keep: BackupRetention): string {
  if (keep === 'all') return 'all';
  const phrases: string[] = [];
  for (const kind of RETENTION_KINDS) {
    const count = keep[kind];
    if (count) phrases.push(kind === 'last' ? `the last ${count}` : `${count} ${kind}`);
  }
  return phrases.join(', ');
}

/** Says whether `keep` has a higher count of any kind, so that pruning by `other` may delete what it keeps. */
export function mayKeepMore(keep: BackupRetention, other: BackupRetention): boolean {
  if (other === 'all') return false;
  return keep === 'all' || RETENTION_KINDS.some((kind) => (keep[kind] ?? 0) > (other[kind] ?? 0));
}

/** Returns one rule with the higher count of each kind. */
export function combineRetentions(one: BackupRetention, other: BackupRetention): BackupRetention {
  if (one === 'all' || other === 'all') return 'all';
  const combined: Partial<Record<RetentionKind, number>> = {};
  for (const kind of RETENTION_KINDS) {
    const count = Math.max(one[kind] ?? 0, other[kind] ?? 0);
    if (count > 0) combined[kind] = count;
  }
  return combined;
}

const PERIODS = { last: 0, hourly: HOUR, daily: DAY, weekly: 7 * DAY, monthly: 30 * DAY, yearly: 365 * DAY };

/** Estimates how many seconds of history a rule keeps, with a backup every `gap` seconds. */
export const historyKeptBy = (keep: BackupRetention, gap: number): number =>
  keep === 'all'
    ? Infinity
    : RETENTION_KINDS.reduce((sum, kind) => sum + (keep[kind] ?? 0) * Math.max(gap, PERIODS[kind]), 0);

/** Two backups of the same hour, day and so on give the same text in these formats, in the time zone of the node. */
const PERIOD_FORMATS: Readonly<Record<RetentionKind, string>> = {
  last: 'X',
  hourly: 'yyyy-MM-dd HH',
  daily: 'yyyy-MM-dd',
  weekly: 'kkkk-WW',
  monthly: 'yyyy-MM',
  yearly: 'yyyy',
};

/** Names the period of that kind in which a time lies. `at` is in epoch seconds. */
export type RetentionPeriods = (at: number, kind: RetentionKind) => string;

/** The answers are cached, because the calendar of a time zone is slow and a forecast asks about each backup many times. */
export function retentionPeriodsIn(zone: string): RetentionPeriods {
  const cache: Partial<Record<RetentionKind, Map<number, string>>> = {};
  return (at, kind) => {
    cache[kind] ??= new Map();
    const periods = cache[kind];
    let period = periods.get(at);
    if (period === undefined) {
      period = DateTime.fromSeconds(at, { zone }).toFormat(PERIOD_FORMATS[kind]);
      periods.set(at, period);
    }
    return period;
  };
}

/**
 * Lists the backups of ONE guest that the retention deletes. Going back from the newest, each kind keeps the newest
 * backup of every period that no earlier kind has covered, until it has its count. Protected backups are neither counted
 * nor deleted.
 */
export function backupsToPrune<T extends { readonly at: number; readonly protected: boolean }>(
  backups: readonly T[],
  keep: BackupRetention,
  zone: string | RetentionPeriods,
): readonly T[] {
  if (keep === 'all') return [];
  const periods = typeof zone === 'string' ? retentionPeriodsIn(zone) : zone;
  const newestFirst = backups.filter((backup) => !backup.protected).toSorted((a, b) => b.at - a.at);
  const kept = new Set<T>();
  const discarded = new Set<T>();
  for (const kind of RETENTION_KINDS) {
    const count = keep[kind];
    if (!count) continue;
    const periodOf = ({ at }: T) => periods(at, kind);
    const coveredEarlier = new Set([...kept].map(periodOf));
    const covered = new Set<string>();
    for (const backup of newestFirst) {
      const period = periodOf(backup);
      if (kept.has(backup) || discarded.has(backup) || coveredEarlier.has(period)) continue;
      if (covered.has(period)) {
        discarded.add(backup);
        continue;
      }
      if (covered.size >= count) break;
      covered.add(period);
      kept.add(backup);
    }
  }
  return newestFirst.filter((backup) => !kept.has(backup));
}
