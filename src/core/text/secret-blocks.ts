import { isSecretName } from './secret-names.ts';

/** Finds the parts of a secret of several lines whose heading is not in the same text. */

const KEY_LABEL = String.raw`(?!(?:[\w ]|-(?!-))*PUBLIC)(?:[\w ]|-(?!-))*KEY(?: BLOCK| V\d+)?-----`;
const BLOCK_MARK = new RegExp(`-----(?:BEGIN|END) ${KEY_LABEL}|</?(?:auth-user-pass|pkcs12)>`, 'gi');

const blockMarksIn = (text: string): readonly string[] => text.match(BLOCK_MARK) ?? [];
const isEndMark = (mark: string): boolean => /^(?:-----END|<\/)/i.test(mark);

/** If the first mark of a secret block is that of its end, all that stands before it may belong to the block. */
export function lengthBeforeEndMark(text: string): number {
  const start = text.search(BLOCK_MARK);
  return start > 0 && isEndMark(text.slice(start)) ? start : 0;
}

/** PEM, PGP and PuTTY wrap a key at 64 characters, OpenSSH at 70, and the program base64 at 76. */
const KEY_LINE_WIDTHS = [64, 70, 76];
/** In a journal, so many lines of other processes may stand between two lines of a key. */
const MAX_LINES_BETWEEN = 3;

/** A journal or a task puts a time or a level before each line, and YAML an indent. */
const lastWordOf = (line: string): string => line.slice(line.lastIndexOf(' ') + 1);

/** A checksum is not such a line: in hex its letters have one case, and in base64 all but SHA-384 end with `=`. */
export function isFullKeyLine(line: string): boolean {
  const word = lastWordOf(line);
  return KEY_LINE_WIDTHS.includes(word.length) && /^[A-Za-z0-9+/]+$/.test(word) && hasBothCases(word);
}

const hasBothCases = (word: string): boolean => /[a-z]/.test(word) && /[A-Z]/.test(word);

/** The last line of a key is shorter. It begins in the same column, and is not a word such as `Killed`. */
function isLastKeyLine(line: string, lineAbove: string): boolean {
  const word = lastWordOf(line);
  if (line.length - word.length !== lineAbove.length - lastWordOf(lineAbove).length) return false;
  return /^[A-Za-z0-9+/=]+…?$/.test(word) && !/^(?:[A-Z]?[a-z]+|[A-Z]+|\d+)$/.test(word);
}

/**
 * Without any mark, a key is known only by the shape of its lines. This gives the length of the text up to the end of
 * such a key, if at least two of its lines are there and the first begins within `margin` characters.
 */
export function lengthOfUnmarkedKey(text: string, margin: number): number {
  const mark = /-----(?:BEGIN|END) .*/.exec(text);
  if (mark && /^-----END .*(?:CERTIFICATE|PUBLIC)/.test(mark[0])) return 0;
  const lines = text.slice(0, mark?.index).split('\n');
  let start = 0;
  let end = 0;
  let fullLines = 0;
  let linesBetween = 0;
  for (const [index, line] of lines.entries()) {
    if (fullLines === 0 ? start > margin : linesBetween > MAX_LINES_BETWEEN) break;
    if (isFullKeyLine(line)) {
      fullLines += 1;
      linesBetween = 0;
      end = start + line.length;
    } else {
      if (fullLines > 0 && linesBetween === 0 && isLastKeyLine(line, lines[index - 1] ?? '')) end = start + line.length;
      linesBetween += 1;
    }
    start += line.length + 1;
  }
  return fullLines >= 2 ? end : 0;
}

/** A secret of several lines whose heading was read, and whose end was not. */
export interface OpenSecretBlock {
  holds(line: string): boolean;
  /** The line is no longer a part of the block, and neither is any later one. */
  endsAt(line: string): boolean;
}

/** This matches a line of one word at most, behind the times, levels and names that a log puts before it. */
const ONE_WORD = /^(?:\S*[\d:\]] +)*\S*$/;

/** Behind any other words, a line of a key is known by its length, and its short last line by its letters. */
function hasKeyText(line: string): boolean {
  const word = lastWordOf(line.trim());
  return /[A-Za-z0-9+/]{60}/.test(line) || (/^[A-Za-z0-9+/]{12,}={0,2}$/.test(word) && hasBothCases(word));
}

/** A key may never end, as when its program is killed. So sentences pass, which may say why a task failed. */
export const OPEN_KEY: OpenSecretBlock = {
  holds: (line) => (ONE_WORD.test(line.trim()) || hasKeyText(line)) && !secretBlockOpenedBy(line),
  endsAt: (line) => line.includes('Private-MAC: ') || blockMarksIn(line).some(isEndMark),
};

const OPEN_TAG: OpenSecretBlock = { holds: () => true, endsAt: (line) => blockMarksIn(line).some(isEndMark) };

const isValueLine = (line: string): boolean => /^[ \t]*value:/.test(line);
const OPEN_VARIABLE: OpenSecretBlock = { holds: isValueLine, endsAt: (line) => !isValueLine(line) };

/** The blocks that `SecretMasker` knows within one text. */
export function secretBlockOpenedBy(line: string): OpenSecretBlock | undefined {
  const mark = blockMarksIn(line).at(-1);
  if (mark !== undefined && !isEndMark(mark)) return mark.startsWith('<') ? OPEN_TAG : OPEN_KEY;
  if (/Private-Lines: \d+$/.test(line)) return OPEN_KEY;
  const variable = /\bname:[ \t]*["']?([\w.-]+)["']?[ \t]*$/.exec(line)?.[1];
  if (variable !== undefined && isSecretName(variable)) return OPEN_VARIABLE;
  const [, indent = '', name] = /^([ \t]*)(?:- )?["']?([\w.-]+)["']?:[ \t]*[|>][+-]?\d?[ \t]*$/.exec(line) ?? [];
  if (name === undefined || !isSecretName(name)) return undefined;
  return { holds: () => true, endsAt: (next) => next.trim() !== '' && next.search(/\S/) <= indent.length };
}
