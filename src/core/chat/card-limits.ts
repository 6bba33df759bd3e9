/** Slack cuts a card to these numbers of characters. What people must read whole has to stay within them. */

export const LONGEST_CARD_LINE = 600;
/**
 * Chats cut a line at 600 characters. This leaves room for the names and commands that are filled in later. A piece
 * ends at a comma or a full stop where it can, so that the number and the name of a guest stay together.
 */
export const LINE_PIECE = /\S.{0,479}(?:$|(?<=[,;.])(?=\s))|\S.{0,479}(?=\s)|\S{480}/gsu;
/** Details has pages, and holds this many lines and blocks. */
export const MOST_DETAILS = 500;
/** This counts all details together, where they are small print. */
export const LONGEST_CARD_DETAILS = 1500;

export const lengthOfLines = (lines: readonly string[]): number =>
  lines.reduce((total, line) => total + line.length + 1, 0);

/** Returns the first lines that fit into `room` with their line breaks. */
export function leadingLinesWithin(lines: readonly string[], room: number): string[] {
  const kept: string[] = [];
  let used = 0;
  for (const line of lines) {
    used += line.length + 1;
    if (used > room) break;
    kept.push(line);
  }
  return kept;
}
