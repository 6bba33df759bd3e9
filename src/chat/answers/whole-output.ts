import type { Card, CardFile, Table } from '../../core/chat/card.ts';
import { MAX_SHORTENED_ROWS } from '../../core/text/table.ts';
import { displayWidth, isPlainText, visibleBlock, visibleLine } from '../../core/text/untrusted.ts';

/** Discord shows about this many characters of one message, and Slack twice as many. */
const MAX_SHOWN_LENGTH = 3_500;

/** Attaches long output as a file too. A private card gets none, since the whole channel can see files. */
export function withWholeOutput(card: Card, command: string): Card {
  if (card.private || card.files) return card;
  const { code = [], table } = card;
  const blocks = code.map(visibleBlock);
  const isUnderDetails = table?.shortened !== undefined && table.rows.length <= MAX_SHORTENED_ROWS;
  if (table && !isUnderDetails) blocks.unshift(tableAsText(table));
  const text = blocks.join('\n\n');
  if (text.length <= MAX_SHOWN_LENGTH) return card;
  const file: CardFile = { name: `${command.replaceAll(' ', '-')}.txt`, type: 'text/plain', text: `${text}\n` };
  return { ...card, files: [file] };
}

const COLUMN_GAP = 2;

type Row = readonly string[];

/** Columns stand beside each other however wide they are, since a file can be scrolled. */
function tableAsText({ columns, rows }: Table): string {
  const allRows = [columns, ...rows];
  const padders = columns.map((_, column) => cellPadder(allRows, column));
  const lineOf = (row: Row) => {
    const cells = padders.map((pad, column) => pad(row[column] ?? ''));
    return cells.join('').trimEnd();
  };
  return allRows.map(lineOf).join('\n');
}

/**
 * Returns a function that pads a cell of this column up to where the next column begins. Most cells of a long list repeat
 * the one above, and those are neither measured nor padded again.
 */
function cellPadder(rows: readonly Row[], column: number): (cell: string) => string {
  let width = 0;
  let isAllPlain = true;
  let cellAbove = '';
  for (const row of rows) {
    const cell = row[column] ?? '';
    if (cell === cellAbove) continue;
    cellAbove = cell;
    isAllPlain &&= isPlainText(cell);
    const cellWidth = isAllPlain ? cell.length : displayWidth(visibleLine(cell));
    width = Math.max(width, cellWidth);
  }
  const blanks = ' '.repeat(width + COLUMN_GAP);
  const pad = (cell: string) => {
    if (isAllPlain) return cell + blanks.slice(cell.length);
    const shown = visibleLine(cell);
    return shown + blanks.slice(displayWidth(shown));
  };
  let lastCell = '';
  let lastPadded = blanks;
  return (cell) => {
    if (cell !== lastCell) {
      lastCell = cell;
      lastPadded = pad(cell);
    }
    return lastPadded;
  };
}
