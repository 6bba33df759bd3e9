/**
 * Breaks sentences between words, for a terminal of that width. What people copy stays whole: a command after the last
 * colon, and each line that is indented or is no sentence. A width of 0 means unknown, and nothing is changed.
 */
export function wrapForTerminal(text: string, width = 0): string {
  if (width < MIN_WIDTH) return text;
  return text
    .split('\n')
    .map((line) => (line.length > width && /^[A-Z][a-z]*[.,]? /.test(line) ? wrapLine(line, width) : line))
    .join('\n');
}

/** In a narrower terminal, a break in each line helps nobody. */
const MIN_WIDTH = 30;

/** Splits a line into words, except for a command after its last colon. */
function unbreakableParts(line: string): readonly string[] {
  const isSentence = /[.:?!]\s*$/.test(line);
  const colon = line.lastIndexOf(': ');
  if (isSentence || colon < 0) return line.split(' ');
  return [...line.slice(0, colon + 1).split(' '), line.slice(colon + 2)];
}

function wrapLine(line: string, width: number): string {
  const [first = '', ...rest] = unbreakableParts(line);
  const lines: string[] = [];
  let current = first;
  for (const word of rest) {
    if (current.length + 1 + word.length <= width) {
      current += ` ${word}`;
    } else {
      lines.push(current);
      current = word;
    }
  }
  return [...lines, current].join('\n');
}
