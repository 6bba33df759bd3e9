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

/** Columns beside each other, however wide: a file can be scrolled. */
function asText({ columns, rows }: Table): string {
  const lines = [columns, ...rows];
  const writers = columns.map((_, at) => padder(lines.map((row) => row[at] ?? '')));
  return lines.map((_, n) => writers.reduce((line, write) => line + write(n), '').trimEnd()).join('\n');
}

const GAP = 2;

/** Gives the cell of a line, with blanks up to where the next column begins. */
function padder(column: readonly string[]): (line: number) => string {
  const plain = isPlain(column.join(''));
  const cells = plain ? column : column.map(visible);
  const widths = cells.map((cell) => (plain ? cell.length : columnsOf(cell)));
  const blanks = ' '.repeat(widths.reduce((most, width) => Math.max(most, width), 0) + GAP);
  return (line) => cells[line] + blanks.slice(widths[line]);
}
