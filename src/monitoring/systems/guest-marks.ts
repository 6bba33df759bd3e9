import type { GuestOfEachEntry, SystemReport } from '../../core/systems.ts';

/** A line or row of a report that is shown only to people who may see its guest. */
interface GuestEntry<T> {
  readonly vmid: number;
  readonly says: T;
}

export type GuestMarked<T> = T | GuestEntry<T>;

/** An entry without a guest is shown to everybody. */
export const markForGuest = <T>(vmid: number | undefined, says: T): GuestMarked<T> =>
  vmid === undefined ? says : { vmid, says };

/** The parts of a report in which single entries can be marked with {@link markForGuest}. */
export interface MarkedReportParts {
  readonly lines?: readonly GuestMarked<string>[];
  readonly unknown?: readonly GuestMarked<string>[];
  readonly recovery?: readonly GuestMarked<string>[];
  readonly table?: { readonly columns: readonly string[]; readonly rows: readonly GuestMarked<readonly string[]>[] };
}

type Entry = string | readonly string[];

const isGuestEntry = <T extends Entry>(entry: GuestMarked<T>): entry is GuestEntry<T> =>
  typeof entry === 'object' && 'vmid' in entry;

export const withoutGuestMark = <T extends Entry>(entry: GuestMarked<T>): T =>
  isGuestEntry(entry) ? entry.says : entry;

const MAX_TABLE_ROWS = 40;

/** Splits marked entries into their plain texts and, beside them, the guests that they belong to. */
export function splitGuestMarks(parts: MarkedReportParts): Pick<SystemReport, keyof MarkedReportParts | 'marks'> {
  const { lines, unknown, recovery, table } = parts;
  const rows = table?.rows.slice(0, MAX_TABLE_ROWS);
  const lists: Record<string, readonly GuestMarked<Entry>[] | undefined> = { lines, unknown, recovery, rows };
  const marks: Record<string, GuestOfEachEntry> = {};
  for (const [name, entries] of Object.entries(lists)) {
    if (entries?.some(isGuestEntry)) marks[name] = entries.map((entry) => (isGuestEntry(entry) ? entry.vmid : null));
  }
  return {
    lines: lines?.map(withoutGuestMark),
    unknown: unknown?.map(withoutGuestMark),
    recovery: recovery?.map(withoutGuestMark),
    table: table && shortenTable(table),
    marks: Object.keys(marks).length > 0 ? marks : undefined,
  };
}

function shortenTable(table: NonNullable<MarkedReportParts['table']>): SystemReport['table'] {
  const { columns } = table;
  const rows = table.rows.slice(0, MAX_TABLE_ROWS).map(withoutGuestMark);
  const leftOut = table.rows.length - rows.length;
  if (leftOut > 0) rows.push(columns.map((_, column) => (column === 0 ? `… ${leftOut} more` : '')));
  return { columns, rows };
}
