import type { GuestMarks, SystemReport } from '../../../core/systems.ts';

/** A line or row of a report that only those get who may see its guest. */
interface OfGuest<T> {
  readonly vmid: number;
  readonly says: T;
}

export type Marked<T> = T | OfGuest<T>;

/** Without a guest it is everybody's. */
export const ofGuest = <T>(vmid: number | undefined, says: T): Marked<T> =>
  vmid === undefined ? says : { vmid, says };

/** The parts of a report in which single entries can be marked with {@link ofGuest}. */
export interface MarkedParts {
  readonly lines?: readonly Marked<string>[];
  readonly unknown?: readonly Marked<string>[];
  readonly recovery?: readonly Marked<string>[];
  readonly table?: { readonly columns: readonly string[]; readonly rows: readonly Marked<readonly string[]>[] };
}

type Entry = string | readonly string[];

const isOfGuest = <T extends Entry>(entry: Marked<T>): entry is OfGuest<T> =>
  typeof entry === 'object' && 'vmid' in entry;

export const unmarked = <T extends Entry>(entry: Marked<T>): T => (isOfGuest(entry) ? entry.says : entry);

/** Rows of a report’s table. */
const MOST = 40;

/** The texts as everything shows them, and beside them whose they are. */
export function reportParts(parts: MarkedParts): Pick<SystemReport, keyof MarkedParts | 'marks'> {
  const { lines, unknown, recovery, table } = parts;
  const rows = table?.rows.slice(0, MOST) ?? [];
  const left = (table?.rows.length ?? 0) - MOST;
  const more = table && left > 0 ? [table.columns.map((_, column) => (column === 0 ? `… ${left} more` : ''))] : [];
  const marks: Record<string, GuestMarks> = {};
  for (const [name, entries = []] of Object.entries<readonly Marked<Entry>[] | undefined>({
    lines,
    unknown,
    recovery,
    rows,
  }))
    if (entries.some(isOfGuest)) marks[name] = entries.map((entry) => (isOfGuest(entry) ? entry.vmid : null));
  return {
    ...(lines ? { lines: lines.map(unmarked) } : {}),
    ...(unknown ? { unknown: unknown.map(unmarked) } : {}),
    ...(recovery ? { recovery: recovery.map(unmarked) } : {}),
    table: table && { columns: table.columns, rows: [...rows.map(unmarked), ...more] },
    ...(Object.keys(marks).length > 0 ? { marks } : {}),
  };
}
