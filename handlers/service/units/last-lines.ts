/** Every platform shows a block of this many characters whole. A longer one would lose its end, which matters most. */
const MAX_BLOCK_LENGTH = 2000;

/** The last of these lines that fit a card. It is at least one, if there is any. */
export function lastLinesForCard(lines: readonly string[]): readonly string[] {
  let length = 0;
  const lastLeftOut = lines.findLastIndex((line) => {
    length += line.length + 1;
    return length > MAX_BLOCK_LENGTH;
  });
  return lines.slice(Math.min(lastLeftOut + 1, lines.length - 1));
}
