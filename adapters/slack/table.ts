import type { types } from '@slack/bolt';
import type { Table } from '../../src/core/card.ts';
import { foldTableRow, isTableFolded, layOutTable } from '../../src/core/text/table.ts';
import { moreItemsNote, truncate, visibleLine } from '../../src/core/text/untrusted.ts';
import { CELL_MAX, TABLE_CELLS_MAX, TABLE_ROWS_MAX } from './limits.ts';
import { firstLinesWithin, NOTE_ROOM } from './text.ts';

/** Slack refuses a cell without text. */
const EMPTY_CELL = '–';

interface RenderedTable {
  readonly block: types.TableBlock;
  readonly length: number;
  /** How many rows were left out. */
  readonly left: number;
}

/**
 * Renders a table block within `room` characters. Phone and desktop get the same message, so more than three columns become
 * two: what stands below the second value is everything else. Undefined where not even one row fits.
 */
export function tableBlock(table: Table, room: number): RenderedTable | undefined {
  const rows = [table.columns, ...table.rows.slice(0, TABLE_ROWS_MAX - 1)].map((row, index) =>
    cellsOf(table, row, index === 0),
  );
  const width = Math.min(Math.max(...rows.map((row) => row.length)), TABLE_CELLS_MAX);
  if (width < 1) return undefined;
  const shown: string[][] = [];
  let length = NOTE_ROOM;
  for (const row of rows) {
    const cells = Array.from({ length: width }, (_, index) => row[index] || EMPTY_CELL);
    const rowLength = cells.reduce((sum, text) => sum + text.length, 0);
    if (length + rowLength > room) break;
    length += rowLength;
    shown.push(cells);
  }
  if (shown.length < 2) return undefined;
  return {
    block: {
      type: 'table',
      rows: shown.map((cells) => cells.map(renderCell)),
      column_settings: Array.from({ length: width }, () => ({ is_wrapped: true })),
    },
    length,
    left: table.rows.length - (shown.length - 1),
  };
}

function cellsOf(table: Table, row: readonly string[], isHead: boolean): string[] {
  if (!isTableFolded(table)) return row.map((text) => truncate(visibleLine(text).trim(), CELL_MAX));
  const values = isHead ? row.slice(0, 2) : row;
  const { first, second, rest } = foldTableRow(table.columns, values);
  return [first, [second, rest].filter(Boolean).join('\n')].map((text) => truncate(text, CELL_MAX));
}

/** A cell is rich text, since Slack does not parse that. */
const renderCell = (text: string): types.RichTextBlock => ({
  type: 'rich_text',
  elements: [{ type: 'rich_text_section', elements: [{ type: 'text', text }] }],
});

export function cellElements({ rows }: types.TableBlock): types.RichTextElement[] {
  const richCells = rows.flat().filter((content) => content.type === 'rich_text');
  return richCells.flatMap(({ elements }) => elements.flatMap((part) => part.elements as types.RichTextElement[]));
}

/** Renders a table as text of fixed width, for the home tab and wherever Slack takes no table. */
export function tableText(table: Table, room: number): string {
  // Rows beyond these can never fit, since each takes at least its line break.
  const [head = '', ...texts] = layOutTable({ ...table, rows: table.rows.slice(0, 1000) });
  const lines = firstLinesWithin(texts, room - head.length);
  const leftOut = table.rows.length - lines.length;
  if (head.trim() !== '') lines.unshift(head);
  if (leftOut > 0) lines.push(moreItemsNote(leftOut, 'row'));
  return lines.join('\n');
}

/** Renders each of the first `most` rows as one line that can be read aloud. */
export function tableLines(table: Table, most: number): string[] {
  const rows = table.rows.slice(0, most).map((row) => {
    const { first, second, rest } = foldTableRow(table.columns, row);
    return truncate([first, second, rest].filter(Boolean).join(' · '), CELL_MAX);
  });
  if (table.rows.length > most) rows.push(moreItemsNote(table.rows.length - most, 'row'));
  return rows;
}
