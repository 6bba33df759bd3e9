/** Markdown needs three dashes below each heading. */
const NARROWEST_COLUMN = 3;

const escapeCell = (text: string): string => text.replaceAll('|', '\\|').replaceAll('\n', ' ');
const countCharacters = (text: string): number => [...text].length;

/** A table whose columns are padded to an even width. */
export function markdownTable(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  const head = headings.map(escapeCell);
  const body = rows.map((row) => row.map(escapeCell));
  const widths = head.map((heading, column) => {
    const cells = [heading, ...body.flatMap((row) => row.slice(column, column + 1))];
    return Math.max(NARROWEST_COLUMN, ...cells.map(countCharacters));
  });
  const formatRow = (row: readonly string[]): string => {
    const padded = widths.map((width, column) => {
      const cell = row[column];
      if (cell === undefined) throw new Error(`the row ${row.join(', ')} lacks column ${column + 1}`);
      return cell + ' '.repeat(width - countCharacters(cell));
    });
    return `| ${padded.join(' | ')} |`;
  };
  const dashes = widths.map((width) => '-'.repeat(width));
  return [head, dashes, ...body].map(formatRow).join('\n');
}
