import type { types } from '@slack/bolt';
import { toSeconds } from '../../src/core/basics/time-units.ts';
import type { CardText, CardTextPart } from '../../src/core/chat/card.ts';
import { cardTextAsString, cardTextParts } from '../../src/core/text/card-text.ts';
import { visibleLine } from '../../src/core/text/untrusted.ts';
import { LINE_MAX } from './limits.ts';
import { fitLines } from './text.ts';

/** Renders the lines of a card as rich text, with their links and times. */

type Element = types.RichTextElement;

/** Slack shows a time in the reader's zone and clock format: `today 21:02`. */
const TIME_FORMAT = '{date_short_pretty} {time}';

/** As many of the lines as fit into `room`, each ended by a line break. A line that was cut loses its links and times. */
export function lineElements(lines: readonly CardText[], room: number): Element[] {
  const worded = lines.map((line) => [visibleLine(cardTextAsString(line)), line] as const);
  const linesByWords = new Map(worded);
  const allWords = worded.map(([words]) => words);
  const shown = fitLines(allWords, room, LINE_MAX, 'line');
  return mergeTexts(shown.flatMap((words) => [...textElements(linesByWords.get(words) ?? words), text('\n')]));
}

export const textElements = (shown: CardText): Element[] => mergeTexts(cardTextParts(shown).flatMap(partElements));

const text = (words: string): types.RichTextText => ({ type: 'text', text: words });

function partElements(part: CardTextPart): Element[] {
  if (part === '') return [];
  if (typeof part === 'string') return [text(visibleLine(part))];
  if ('says' in part) {
    const says = visibleLine(part.says);
    if (says === '') return [];
    if ('isCode' in part) return [{ ...text(says), style: { code: true } }];
    if ('isBold' in part) return [{ ...text(says), style: { bold: true } }];
    if (part.url === undefined) return [text(says)];
    return [{ type: 'link', url: part.url, text: says }];
  }
  const date = {
    type: 'date',
    timestamp: Math.floor(toSeconds(part.at)),
    format: TIME_FORMAT,
    fallback: part.text,
  } as const;
  if (part.left === undefined) return [date];
  return [date, text(` (${part.left})`)];
}

function mergeTexts(elements: readonly Element[]): Element[] {
  const merged: Element[] = [];
  for (const element of elements) {
    const last = merged.at(-1);
    if (element.type === 'text' && last?.type === 'text' && !element.style && !last.style)
      merged[merged.length - 1] = text(last.text + element.text);
    else merged.push(element);
  }
  return merged;
}

/** How many characters of a message the element uses up. */
export function elementLength(element: Element): number {
  if (element.type === 'date') return element.fallback?.length ?? 0;
  if ('text' in element) return element.text?.length ?? 0;
  return 0;
}
