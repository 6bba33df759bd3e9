import type { types } from '@slack/bolt';
import type { Card, CardFact, CardProgress, CardText } from '../../src/core/chat/card.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { moreItemsNote, visibleBlock, visibleLine } from '../../src/core/text/untrusted.ts';
import { LINE_MAX } from './limits.ts';
import { elementLength, lineElements, textElements } from './rich-text.ts';
import { tableElements } from './table.ts';
import { fitCode, fitLines, fitPlainText, progressBar } from './text.ts';

type Block = types.KnownBlock;
type RichElement = types.RichTextSection | types.RichTextPreformatted;

/** The body takes at most `room` characters. */
export function cardBodyBlocks(card: Card, room: number): Block[] {
  const elements = joinSections(bodyParts(card, room));
  return elements.length > 0 ? [{ type: 'rich_text', elements }] : [];
}

export const visibleWords = (text: CardText): string => visibleLine(cardTextAsString(text));

const section = (...elements: types.RichTextElement[]): types.RichTextSection => ({
  type: 'rich_text_section',
  elements,
});
const preformatted = (text: string): types.RichTextPreformatted => ({
  type: 'rich_text_preformatted',
  elements: [{ type: 'text', text }],
});

/** Each part may use its even share of `room`, and what earlier ones left. */
function bodyParts(card: Card, room: number): RichElement[] {
  const parts: ((share: number) => RichElement[])[] = [];
  const { code = [], facts = [], lines = [], progress, table } = card;
  if (progress) parts.push((share) => progressPart(progress, share));
  if (lines.length > 0) parts.push((share) => linesPart(lines, share));
  if (facts.length > 0) parts.push((share) => factsPart(facts, share));
  if (table) parts.push((share) => [section(...tableElements(table, share))]);
  if (code.length > 0) parts.push((share) => codePart(code, share));
  let left = room;
  return parts.flatMap((part, index) => {
    const elements = part(Math.floor(left / (parts.length - index)));
    left -= countCharacters(elements);
    return elements;
  });
}

/** Joins neighbouring sections and drops the line break at their end, since Slack shows either as an empty line. */
function joinSections(elements: readonly RichElement[]): RichElement[] {
  const joined: RichElement[] = [];
  for (const element of elements) {
    const last = joined.at(-1);
    if (element.type === 'rich_text_section' && last?.type === 'rich_text_section')
      joined[joined.length - 1] = section(...last.elements, ...element.elements);
    else joined.push(element);
  }
  return joined.map(withoutFinalBreak);
}

function withoutFinalBreak(element: RichElement): RichElement {
  const last = element.elements.at(-1);
  if (element.type !== 'rich_text_section' || last?.type !== 'text') return element;
  const before = element.elements.slice(0, -1);
  const text = last.text.replace(/\n$/, '');
  if (text === '') return section(...before);
  return section(...before, { ...last, text });
}

/** How many characters of a message the parts use up. */
function countCharacters(parts: readonly RichElement[]): number {
  let characters = 0;
  for (const part of parts) {
    for (const element of part.elements) characters += elementLength(element);
  }
  return characters;
}

function linesPart(lines: readonly CardText[], share: number): RichElement[] {
  const shown = lineElements(lines, share);
  if (shown.length === 0) return [];
  return [section(...shown)];
}

function factsPart(facts: readonly CardFact[], share: number): RichElement[] {
  const labels = facts.map(({ label }) => fitPlainText(label, 80, '–'));
  const lines = facts.map(({ value }, index) => `${labels[index] ?? ''}: ${visibleWords(value)}`);
  const shown = fitLines(lines, share, LINE_MAX, 'fact');
  const elements = shown.flatMap((line, index): types.RichTextElement[] => {
    const label = labels[index] ?? '';
    const value = facts[index]?.value ?? '';
    const bold = { type: 'text', text: `${label}:`, style: { bold: true } } as const;
    // A value keeps its links and times only where it was not cut.
    if (typeof value !== 'string' && line === lines[index])
      return [bold, ...textElements([' ', ...value]), { type: 'text', text: '\n' }];
    // The line that counts the facts that were left out has no label.
    if (!line.startsWith(`${label}:`)) return [{ type: 'text', text: `${line}\n` }];
    return [bold, { type: 'text', text: `${line.slice(label.length + 1)}\n` }];
  });
  return [section(...elements)];
}

function progressPart(progress: CardProgress, share: number): RichElement[] {
  const says = fitPlainText(progress.says, Math.min(LINE_MAX, share - 60), '');
  return [
    section({ type: 'text', text: `${progressBar(progress.done, progress.total)} ${says}`.trimEnd().concat('\n') }),
  ];
}

function codePart(code: readonly string[], share: number): RichElement[] {
  const blocks = code.filter((block) => block.trim() !== '');
  const elements: RichElement[] = [];
  let left = share - 40;
  const doAllFit = blocks.map(visibleBlock).join('').length <= left;
  for (const [index, block] of blocks.entries()) {
    const room = doAllFit ? share : Math.floor(left / Math.min(blocks.length - index, 4));
    if (room < 80) {
      elements.push(section({ type: 'text', text: `${moreItemsNote(blocks.length - index, 'block')}\n` }));
      break;
    }
    const text = fitCode(block, room);
    elements.push(preformatted(text));
    left -= text.length;
  }
  return elements;
}
