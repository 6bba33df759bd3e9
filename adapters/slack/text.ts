import { leadingLinesWithin, lengthOfLines } from '../../src/core/chat/card-limits.ts';
import { moreItemsNote, truncate, visibleBlock, visibleLine } from '../../src/core/text/untrusted.ts';

/** This much is kept free for a note such as `… 123456 more columns`. */
const NOTE_ROOM = 32;

/** Fits text into a plain_text field. Slack refuses empty and blank text, so `otherwise` stands in for that. */
export function fitPlainText(text: string, max: number, otherwise: string): string {
  const shown = truncate(visibleLine(text.trim()), max);
  return shown === '' ? otherwise : shown;
}

/** The first lines that fit into `room`, with their line breaks and a note about the others. */
export function firstLinesWithin(lines: readonly string[], room: number): string[] {
  return leadingLinesWithin(lines, room - NOTE_ROOM);
}

/** As many of `lines` as fit into `room`, each cut to `each`; the last line says how many are missing. */
export function fitLines(lines: readonly string[], room: number, lineMax: number, noun: 'line' | 'fact'): string[] {
  const shown = lines.map((line) => truncate(line, lineMax)).filter((line) => line.trim() !== '');
  if (lengthOfLines(shown) <= room) return shown;
  const kept = firstLinesWithin(shown, room);
  return [...kept, moreItemsNote(shown.length - kept.length, noun)];
}

/** Fits a block of code into `room`. It is cut after a whole line where there are several, with a note of what is left. */
export function fitCode(code: string, room: number): string {
  const text = visibleBlock(code).replace(/\n+$/, '');
  if (text.length <= room) return text;
  const lines = text.split('\n');
  const kept = firstLinesWithin(lines, room);
  if (kept.length === 0) return truncate(text, room);
  return [...kept, moreItemsNote(lines.length - kept.length, 'line')].join('\n');
}

/** Draws `▓▓▓▓░░░░░░ 2/5`, and tolerates any numbers. */
export function progressBar(done: number, total: number): string {
  const ratio = total > 0 && done > 0 ? Math.min(done / total, 1) : 0;
  const full = Math.round(ratio * 10);
  return `${'▓'.repeat(full)}${'░'.repeat(10 - full)} ${done}/${total}`;
}

/** Slack has only three entities; it takes everything else in a text as it is. */
export function escapeEntities(text: string): string {
  return text.replace(/[&<>]/g, (character) => ({ '&': '&amp;', '<': '&lt;', '>': '&gt;' })[character] ?? character);
}

/** Escapes the text and cuts it to at most `max` bytes, never within an entity. */
export function escapeEntitiesWithin(text: string, max: number): string {
  let source = truncate(text, max);
  let encoded = escapeEntities(source);
  while (Buffer.byteLength(encoded) > max) {
    source = truncate(
      source,
      Math.min(source.length - 1, Math.floor((source.length * max) / Buffer.byteLength(encoded))),
    );
    encoded = escapeEntities(source);
  }
  return encoded;
}

/**
 * Restores text to what the person typed. Slack encodes three characters, turns names into `<@U1|alice>` with `should_escape`
 * and what looks like an address into `<http://ovh1.example.org|ovh1.example.org>`. Of a name only the id can be
 * trusted, so `<@U1>` is left; of an address what was typed is left.
 */
export function typedText(text: string): string {
  return text
    .replace(/<([@#!][^<>|]*)\|[^<>]*>/g, '<$1>')
    .replace(/<([a-z][a-z+.-]*:[^<>|]*)(?:\|([^<>]*))?>/gi, (_, address: string, label?: string) => label ?? address)
    .replace(/&(amp|lt|gt);/g, (_, name: string) => ({ amp: '&', lt: '<', gt: '>' })[name] ?? '');
}

/** People address the bot before or after their line. After a greeting it stays as its name, which the parser knows. */
export function withoutOwnMention(text: string, botUserId = ''): string {
  const mention = String.raw`<@${botUserId}(?:\|[^<>]*)?>`;
  const atAnEnd = new RegExp(String.raw`^\s*${mention}[\s,:!]*|\s${mention}\s*$`);
  return text.replace(atAnEnd, '').replace(new RegExp(mention, 'g'), '@bascule');
}
