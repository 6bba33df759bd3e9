import { DateTime } from 'luxon';

/** How many backups of each guest are kept, as Proxmox counts them: `keep-daily=7,keep-weekly=4`. */

export const KEEP_KINDS = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly'] as const;
export type KeepKind = (typeof KEEP_KINDS)[number];
/** `all`: nothing is ever deleted, and so it is where no kind is more than 0. */
export type Keep = 'all' | Readonly<Partial<Record<KeepKind, number>>>;

/** What Proxmox answers: a text, or an object of texts. Undefined: no rule of its own. */
export function keepFrom(rule: string | Readonly<Record<string, unknown>> | undefined): Keep | undefined {
  if (rule === undefined) return undefined;
  const pairs =
    typeof rule === 'string'
      ? rule.split(',').map((part) => part.split('=') as [string, string])
      : Object.entries(rule);
  const counts = new Map(pairs.map(([kind, count]) => [kind.trim().replace(/^keep-/, ''), Number(count)]));
  if ((counts.get('all') ?? 0) > 0) return 'all';
  const keep = Object.fromEntries(KEEP_KINDS.flatMap((kind) => (counts.get(kind) ? [[kind, counts.get(kind)]] : [])));
  return Object.keys(keep).length > 0 ? keep : 'all';
}

/** What somebody typed: `7 daily, 4 weekly`, `last 3`, `all`, or as Proxmox writes it. Undefined: unclear, or nothing would be kept. */
export function readKeep(text: string): Keep | undefined {
  const typed = text.toLowerCase().trim();
  if (/^(?:keep-)?all(?:=1)?$/.test(typed)) return 'all';
  const keep: Partial<Record<KeepKind, number>> = {};
  for (const part of typed.split(/\s*,\s*|\s+and\s+|(?<=\d\s+[a-z]+)\s+(?=\d)/)) {
    const [, before, kind = '', after] =
      /^(?:the )?(?:(\d{1,4}) )?(?:keep-)?([a-z]+)(?:[= ](\d{1,4}))?$/.exec(part) ?? [];
    const known = KEEP_KINDS.find((each) => each === kind);
    const count = Number(before ?? after);
    if (!known || keep[known] !== undefined || !(count > 0) || (before !== undefined && after !== undefined))
      return undefined;
    keep[known] = count;
  }
  return keep;
}

/** As Proxmox takes it. */
export const keepParameter = (keep: Keep): string =>
  keep === 'all'
    ? 'keep-all=1'
    : KEEP_KINDS.flatMap((kind) => (keep[kind] ? [`keep-${kind}=${keep[kind]}`] : [])).join(',');

/** `the last 3, 7 daily, 4 weekly` */
export const keepText = (keep: Keep): string =>
  keep === 'all'
    ? 'all'
    : KEEP_KINDS.flatMap((kind) =>
        keep[kind] ? [kind === 'last' ? `the last ${keep[kind]}` : `${keep[kind]} ${kind}`] : [],
      ).join(', ');

/** What two backups of the same hour, day … have in common, in the time of the node. */
const PERIOD: Readonly<Record<KeepKind, string>> = {
  last: 'X',
  hourly: 'yyyy-MM-dd HH',
  daily: 'yyyy-MM-dd',
  weekly: 'kkkk-WW',
  monthly: 'yyyy-MM',
  yearly: 'yyyy',
};

export type Periods = (at: number, kind: KeepKind) => string;

/** It remembers its answers: the calendar of a time zone is slow, and a look ahead asks about each backup many times. */
export function periodsIn(zone: string): Periods {
  const known = new Map(KEEP_KINDS.map((kind) => [kind, new Map<number, string>()]));
  return (at, kind) => {
    const ofKind = known.get(kind)!;
    if (!ofKind.has(at)) ofKind.set(at, DateTime.fromSeconds(at, { zone }).toFormat(PERIOD[kind]));
    return ofKind.get(at)!;
  };
}

/**
 * Which backups of ONE guest that rule deletes. From the newest on, each kind keeps one of every period that nothing of
 * a kind before it has kept, until it has its number; the newest of a period counts. Protected ones neither count nor go.
 */
export function pruned<T extends { readonly at: number; readonly protected: boolean }>(
  backups: readonly T[],
  keep: Keep,
  zone: string | Periods,
): readonly T[] {
  if (keep === 'all') return [];
  const periods = typeof zone === 'string' ? periodsIn(zone) : zone;
  const judged = backups.filter((backup) => !backup.protected).toSorted((a, b) => b.at - a.at);
  const kept = new Set<T>();
  const gone = new Set<T>();
  for (const kind of KEEP_KINDS.filter((each) => keep[each])) {
    const period = ({ at }: T) => periods(at, kind);
    const before = new Set([...kept].map(period));
    const own = new Set<string>();
    for (const backup of judged) {
      const id = period(backup);
      if (kept.has(backup) || gone.has(backup) || before.has(id)) continue;
      if (own.has(id)) gone.add(backup);
      else if (own.size >= (keep[kind] ?? 0)) break;
      else {
        own.add(id);
        kept.add(backup);
      }
    }
  }
  return judged.filter((backup) => !kept.has(backup));
}
