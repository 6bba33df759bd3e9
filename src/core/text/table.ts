import type { Card, Table } from '../chat/card.ts';
import { displayWidth, moreItemsNote, truncate, visibleLine } from './untrusted.ts';

/**
 * Lays tables out for a phone: as one line of ordinary text for each row in a chat, and in fixed-width columns for pagers
 * and files. The first two columns hold what matters most.
 */

/** This many fixed-width characters fit into a line on a phone that is 390 pixels wide. */
export const PHONE_WIDTH = 38;
const MAX_UNFOLDED_COLUMNS = 3;
const GAP = '  ';
const INDENT = '  ';
const VALUE_SEPARATOR = ' · ';
/** A name is not made narrower than this to leave room for what stands behind it. */
const MIN_NAME_WIDTH = 12;
const MAX_CELL_LENGTH = 300;

export interface FoldedRow {
  readonly first: string;
  readonly second: string;
  /** The other values, as in `1.2 GiB · backups · nightly`. It is empty when nothing else is known. */
  readonly rest: string;
}

export const isTableFolded = ({ columns }: Pick<Table, 'columns'>): boolean => columns.length > MAX_UNFOLDED_COLUMNS;

/** A number or a date means nothing without the name of its column. */
const NEEDS_LABEL = /^[-+]?\d|^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun) \d|^(?:yes|no|none|unknown)$/i;

const cleanCell = (cell: string): string => truncate(visibleLine(cell).trim(), MAX_CELL_LENGTH);

function labelledCells(columns: readonly string[], row: readonly string[]): string[] {
  return row.map(cleanCell).map((cell, index) => {
    const label = visibleLine(columns[index] ?? '').trim();
    const isLabelled = index >= 2 && NEEDS_LABEL.test(cell) && label !== '' && label !== 'When';
    return isLabelled ? `${label} ${cell}` : cell;
  });
}

export function foldTableRow(columns: readonly string[], row: readonly string[]): FoldedRow {
  const [first = '', second = '', ...others] = labelledCells(columns, row);
  return { first, second, rest: others.filter(Boolean).join(VALUE_SEPARATOR) };
}

/** A row as one line. `values` begins with its separator, so that a chat can set the name in bold. */
export interface RowLine {
  readonly name: string;
  readonly values: string;
}

const EMPTY_CELL = '–';

export const tableHeading = ({ columns }: Table): string =>
  truncate(columns.map(cleanCell).filter(Boolean).join(VALUE_SEPARATOR), MAX_CELL_LENGTH);

export function rowAsLine(columns: readonly string[], row: readonly string[]): RowLine {
  const [name, ...cells] = isTableFolded({ columns }) ? labelledCells(columns, row) : row.map(cleanCell);
  // An empty cell keeps its place, or the next one would be read under the wrong heading.
  const values = cells.slice(0, cells.findLastIndex(Boolean) + 1).map((cell) => VALUE_SEPARATOR + (cell || EMPTY_CELL));
  return { name: name || EMPTY_CELL, values: values.join('') };
}

/** Returns a line of plain text for each of the first `most` rows, and one that counts the others. */
export function tableLines({ columns, rows }: Table, most: number): string[] {
  const shown = rows.slice(0, most).map((row) => rowAsLine(columns, row));
  const lines = shown.map(({ name, values }) => name + values);
  if (rows.length > most) lines.push(moreItemsNote(rows.length - most, 'row'));
  return lines;
}

/** No chat has room for more whole rows than this. */
const MAX_DETAIL_ROWS = 100;
/** The rows that a card only counts are read nowhere else, so they may fill several pages of Details. */
export const MAX_SHORTENED_ROWS = 450;

/** Takes the detail columns and the counted rows out of the card's table, and puts the whole rows among its details. */
export function withTableDetails(card: Card): Card {
  if (!card.table?.detailColumns && !card.table?.shortened) return card;
  const { detailColumns = [], shortened, ...table } = card.table;
  const shown = new Set(shortened?.shown);
  const rows = shortened ? [...table.rows.filter((_, index) => shown.has(index)), shortened.rest] : table.rows;
  const wholeRows = tableLines(table, shortened ? MAX_SHORTENED_ROWS : MAX_DETAIL_ROWS);
  const isKept = table.columns.map((column) => !detailColumns.includes(column));
  const shorten = (row: readonly string[]) => row.filter((_, index) => isKept[index]);
  return {
    ...card,
    table: { ...table, columns: shorten(table.columns), rows: rows.map(shorten) },
    details: [tableHeading(table), ...wholeRows, ...(card.details ?? [])],
  };
}

interface ColumnLayout {
  readonly width: number;
  readonly isNumeric: boolean;
}

/** Returns one text for the header and one for each row, of one line or more. No value is cut to make it fit. */
export function layOutTable({ columns, rows }: Table): string[] {
  const columnCount = Math.max(columns.length, ...rows.map((row) => row.length));
  const fillRow = (row: readonly string[]) =>
    Array.from({ length: columnCount }, (_, index) => cleanCell(row[index] ?? ''));
  const header = fillRow(columns);
  const body = rows.map(fillRow);
  const layouts = header.map((name, index) =>
    layOutColumn(
      name,
      body.flatMap((row) => row.slice(index, index + 1)),
    ),
  );

  const totalWidth = layouts.reduce((sum, { width }) => sum + width + GAP.length, -GAP.length);
  if (columnCount <= MAX_UNFOLDED_COLUMNS && totalWidth <= PHONE_WIDTH)
    return [header, ...body].map((row) => alignRow(row, layouts));

  const foldedRows = foldRows(columns, header, body);
  const secondWidth = Math.max(0, ...foldedRows.map(({ second }) => displayWidth(second)));
  const widestName = Math.max(...foldedRows.map(({ first }) => displayWidth(first)));
  const nameWidth = Math.max(MIN_NAME_WIDTH, Math.min(widestName, PHONE_WIDTH - GAP.length - secondWidth));
  return foldedRows.map((row) => writeFoldedRow(row, nameWidth));
}

function layOutColumn(name: string, cells: readonly string[]): ColumnLayout {
  return {
    width: Math.max(1, displayWidth(name), ...cells.map(displayWidth)),
    isNumeric: cells.every((cell) => /^[\d.,]*$/.test(cell)),
  };
}

function alignRow(row: readonly string[], layouts: readonly ColumnLayout[]): string {
  const cells = layouts.map(({ width, isNumeric }, index) => pad(row[index] ?? '', width, isNumeric));
  return cells.join(GAP).trimEnd();
}

function foldRows(
  columns: readonly string[],
  header: readonly string[],
  body: readonly (readonly string[])[],
): FoldedRow[] {
  if (header.length <= MAX_UNFOLDED_COLUMNS) return [header, ...body].map(foldLastCell);
  const [first = '', second = ''] = header;
  return [{ first, second, rest: '' }, ...body.map((row) => foldTableRow(columns, row))];
}

/** In a table with few columns that is still too wide, the last cell moves to the second line. */
function foldLastCell([first = '', second, third]: readonly string[]): FoldedRow {
  if (second !== undefined && third !== undefined) return { first, second, rest: third };
  return { first, second: '', rest: second ?? first };
}

function pad(text: string, width: number, alignRight = false): string {
  const blank = ' '.repeat(Math.max(0, width - displayWidth(text)));
  return alignRight ? blank + text : text + blank;
}

function writeFoldedRow({ first, second, rest }: FoldedRow, nameWidth: number): string {
  const firstLine = `${pad(first, nameWidth)}${GAP}${second}`.trimEnd();
  const restLines = wrap(rest, INDENT);
  if (displayWidth(firstLine) <= PHONE_WIDTH) return [firstLine, ...restLines].join('\n');
  return [...wrap(first, ''), ...wrap(second, INDENT), ...restLines].join('\n');
}

/**
 * Breaks lines between values where those fit, and otherwise between words. A word that is too long is left for the phone
 * to break, so that it stays whole when it is copied.
 */
function wrap(text: string, indent: string): string[] {
  const lines: string[] = [];
  let line = '';
  const add = (piece: string, separator: string) => {
    if (line === '') {
      line = indent + piece;
    } else if (displayWidth(line + separator + piece) <= PHONE_WIDTH) {
      line += separator + piece;
    } else {
      lines.push(line);
      line = indent + piece;
    }
  };
  for (const value of text.split(VALUE_SEPARATOR).filter(Boolean)) {
    const fitsLine = displayWidth(indent + value) <= PHONE_WIDTH;
    const [first = '', ...others] = fitsLine ? [value] : value.split(' ').filter(Boolean);
    add(first, VALUE_SEPARATOR);
    for (const word of others) add(word, ' ');
  }
  if (line !== '') lines.push(line);
  return lines;
}
