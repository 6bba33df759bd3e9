/**
 * Makes untrusted text safe to look at, for all three renderers. Neither Slack nor Discord strips bidi controls,
 * zero-width or control characters (both.146 in test/support/oracles/limits.json), so a name that holds U+202E would show
 * another name to the approver. They are spelled out instead, as `\u{202E}`. Each renderer escapes markup itself.
 */

const HIDDEN = /[\p{Cc}\p{Cf}\p{Cs}\p{Zl}\p{Zp}\p{Default_Ignorable_Code_Point}]/gu;
/** This character joins emoji into one, as in a family. Anywhere else it is invisible text. */
export const EMOJI_JOINER =
  /(?<=\p{Extended_Pictographic}[\u{1F3FB}-\u{1F3FF}]?\uFE0F?)\u200D(?=\p{Extended_Pictographic})/gu;
/** These characters choose between the emoji and the letter form of the character before them. */
const VARIATION_SELECTOR = /(?<=[\p{Emoji}])[\uFE0E\uFE0F]/gu;

/** Nearly all text is plain: nothing in it is hidden, and each character takes one column. */
export const isPlainText = (text: string): boolean => !SPECIAL.test(text);
const SPECIAL = /[^ -~·…→]/;

function spellCharacter(character: string): string {
  const codePoint = character.codePointAt(0);
  if (codePoint === undefined) throw new Error('there is no character to spell out');
  return `\\u{${codePoint.toString(16).toUpperCase()}}`;
}

function spellOutHidden(text: string, allowed: string): string {
  if (isPlainText(text)) return text;
  const insideEmoji = new Set<number>();
  for (const pattern of [EMOJI_JOINER, VARIATION_SELECTOR])
    for (const match of text.matchAll(pattern)) insideEmoji.add(match.index);
  return text.replace(HIDDEN, (character, index: number) => {
    if (allowed.includes(character) || insideEmoji.has(index)) return character;
    return spellCharacter(character);
  });
}

/** In one line, what cannot be seen is spelled out, line breaks included, so that no text can fake another line. */
export function visibleLine(text: string): string {
  return spellOutHidden(text, '');
}

/** {@link visibleLine} for code and logs: line breaks stay, and tabs become two spaces. */
export function visibleBlock(text: string): string {
  return spellOutHidden(text.replace(/\r\n/g, '\n').replace(/\t/g, '  '), '\n');
}

const ELLIPSIS = '…';

/**
 * Cuts a text between graphemes to at most `max` UTF-16 units, and ends it with `…`. The platforms count code points,
 * which are never more (both.147 in test/support/oracles/limits.json). A single grapheme that is longer than `max`, such as a
 * letter under a thousand accents, is cut between code points.
 */
export function truncate(text: string, max: number): string {
  if (text.length <= max) return text;
  if (max < 1) return '';
  const room = max - ELLIPSIS.length;
  return `${text.slice(0, lastBoundary(text, room))}${ELLIPSIS}`;
}

let segmenter: Intl.Segmenter | undefined;

function graphemes(text: string): Intl.Segments {
  segmenter ??= new Intl.Segmenter('en', { granularity: 'grapheme' });
  return segmenter.segment(text);
}

/** Finds the last grapheme boundary at or before `max`, or the last code point boundary when the first grapheme is longer. */
function lastBoundary(text: string, max: number): number {
  // One more than fits is enough to see where the last grapheme that fits ends.
  let at = 0;
  for (const { index } of graphemes(text.slice(0, max + 64))) {
    if (index > max) break;
    at = index;
  }
  if (at > 0) return at;
  const unit = text.charCodeAt(max - 1);
  const splitsSurrogatePair = unit >= 0xd800 && unit <= 0xdbff;
  return splitsSurrogatePair ? max - 1 : Math.max(max, 0);
}

/** Writes what takes the place of rows, lines or buttons that did not fit: `… 34 more rows`. */
export function moreItemsNote(count: number, noun: 'row' | 'line' | 'fact' | 'block' | 'button' | 'column'): string {
  const counted = count === 1 ? noun : `${noun}s`;
  return `${ELLIPSIS} ${count} more ${counted}`;
}

/** Counts the columns of a text in a fixed-width font. Wide East Asian characters and emoji take two, and accents none. */
export function displayWidth(text: string): number {
  if (isPlainText(text)) return text.length;
  let sum = 0;
  for (const { segment } of graphemes(text)) sum += WIDE.test(segment) ? 2 : 1;
  return sum;
}

const WIDE =
  /^(?:\p{Emoji_Presentation}|.\uFE0F|[\u1100-\u115F\u2E80-\u303E\u3041-\uA4CF\uAC00-\uD7A3\uF900-\uFAFF\uFE30-\uFE6F\uFF01-\uFF60\uFFE0-\uFFE6]|[\u{20000}-\u{3FFFD}])/u;
