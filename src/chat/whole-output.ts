import type { Card, CardFile, Table } from '../core/card.ts';
import { columnsOf, isPlain, visible, visibleBlock } from '../core/text/untrusted.ts';

/** About what Discord shows of one message; Slack takes twice as much. */
const SHOWN = 3_500;

/** Long output also comes whole, as a file. Not where only one person may see it: files are for the whole channel. */
export function withWholeOutput(card: Card, command: string): Card {
  if (card.private || card.files) return card;
  const { code = [], table } = card;
  const text = [...(table ? [asText(table)] : []), ...code.map(visibleBlock)].join('\n\n');
  if (text.length <= SHOWN) return card;
  const file: CardFile = { name: `${command.replaceAll(' ', '-')}.txt`, type: 'text/plain', text: `${text}\n` };
  return { ...card, files: [file] };
}

const GAP = 2;

type Row = readonly string[];

/** Columns beside each other, however wide: a file can be scrolled. */
function asText({ columns, rows }: Table): string {
  const lines = [columns, ...rows];
  const writers = columns.map((_, at) => padder(lines, at));
  const cells = [...columns];
  const lineOf = (row: Row) => {
    for (let at = 0; at < cells.length; at++) cells[at] = writers[at]!(row[at] ?? '');
    return cells.join('').trimEnd();
  };
  return lines.map(lineOf).join('\n');
}

/** Gives a cell with blanks up to where the next column begins. Most cells of a long list repeat the one above. */
function padder(rows: readonly Row[], at: number): (cell: string) => string {
  let [widest, plain, above] = [0, true, ''];
  for (const row of rows) {
    const cell = row[at] ?? '';
    if (cell === above) continue;
    above = cell;
    plain &&= isPlain(cell);
    widest = Math.max(widest, plain ? cell.length : columnsOf(visible(cell)));
  }
  const blanks = ' '.repeat(widest + GAP);
  let [last, padded] = ['', blanks];
  return (cell) => {
    if (cell === last) return padded;
    last = cell;
    const shown = plain ? cell : visible(cell);
    padded = shown + blanks.slice(plain ? shown.length : columnsOf(shown));
    return padded;
  };
}
