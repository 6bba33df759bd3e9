import { structuredPatch } from 'diff';

const MAX_DIFF_LINES = 80;
const MAX_LINE_LENGTH = 300;
/** The diff gives up beyond so many changed lines, because its time grows with their square. */
const MAX_EDITS = 1500;

export interface TextDiff {
  /** The unified diff, without a header. */
  readonly text: string;
  readonly added: number;
  readonly removed: number;
  /** How many lines of the diff are left out of `text`. */
  readonly more: number;
}

/** Returns undefined when the texts differ in too many lines. */
export function diffTexts(oldText: string, newText: string): TextDiff | undefined {
  const patch = structuredPatch('old', 'new', oldText, newText, undefined, undefined, {
    // An unchanged line next to a change may hold a password.
    context: 0,
    maxEditLength: MAX_EDITS,
  });
  if (!patch) return undefined;
  const lines = patch.hunks.flatMap((hunk) => [
    `@@ -${hunk.oldStart},${hunk.oldLines} +${hunk.newStart},${hunk.newLines} @@`,
    ...hunk.lines,
  ]);
  return {
    text: lines.slice(0, MAX_DIFF_LINES).map(cutLine).join('\n'),
    added: lines.filter((line) => line.startsWith('+')).length,
    removed: lines.filter((line) => line.startsWith('-')).length,
    more: Math.max(0, lines.length - MAX_DIFF_LINES),
  };
}

/** `more` counts the lines that do not fit on a card. */
export function firstLinesForCard(text: string): { readonly text: string; readonly more: number } {
  const lines = text.replace(/\n$/, '').split('\n');
  return {
    text: lines
      .slice(0, MAX_DIFF_LINES / 2)
      .map(cutLine)
      .join('\n'),
    more: Math.max(0, lines.length - MAX_DIFF_LINES / 2),
  };
}

const cutLine = (line: string): string => (line.length > MAX_LINE_LENGTH ? `${line.slice(0, MAX_LINE_LENGTH)}…` : line);
