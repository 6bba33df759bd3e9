import { defineOption, wholeNumberBetween } from '../../options/index.ts';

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

export const pagesBackOption = defineOption({
  summary: 'How many pages to go back from the end; default: 0',
  example: 'back:1',
  ...wholeNumberBetween('a number of pages', 0, 99),
});

/** Pages are counted from the end, where the cause of a failure is. Beyond the first page, that one is given. */
export function pageFromEnd(output: readonly string[], back: number) {
  let rest = output;
  for (let pages = 0; ; pages++) {
    const page = lastLinesForCard(rest);
    rest = rest.slice(0, rest.length - page.length);
    if (pages === back || rest.length === 0) return { page, hasEarlier: rest.length > 0 };
  }
}
