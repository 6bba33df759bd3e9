import type { Card, CardBlock, CardText, CardTextPart } from '../chat/card.ts';
import { LINE_PIECE } from '../chat/card-limits.ts';
import { cardText, cardTextAsString, cardTextParts } from './card-text.ts';
import { vmidsIn } from './parts.ts';

/** What a card holds behind its button Details: blocks of code, and lines that were written among its other lines. */

/**
 * Lines to paste into a shell. They stand in Details, and are never cut. A page of Details shows its blocks below its
 * lines, so the first line is a comment that says what the block does, and where.
 */
export const codeBlock = (...lines: readonly CardText[]): readonly CardBlock[] => [
  { says: lines.map(cardTextAsString).join('\n'), vmids: lines.flatMap(vmidsIn), isCode: true, isBlock: true },
];

export const isBlock = (part: CardTextPart): part is CardBlock => typeof part !== 'string' && 'isBlock' in part;

export const blocksIn = (line: CardText): readonly CardBlock[] => cardTextParts(line).filter(isBlock);

/** News have only lines. Such a line is trimmed for its readers like any other, and then moves to Details. */
export const inDetails = (line: CardText): CardText => cardText`${{ says: '', isInDetails: true }}${line}`;

const isMark = (part: CardTextPart): boolean => typeof part !== 'string' && 'isInDetails' in part;

export const belongsInDetails = (line: CardText): boolean =>
  cardTextParts(line).some((part) => isMark(part) || isBlock(part));

/** Moves the lines that belong in Details to the start of those. */
export function withLinesFolded<C extends Pick<Card, 'lines' | 'details'>>(card: C): C {
  const { folded = [], shown = [] } = Object.groupBy(card.lines ?? [], (line) =>
    belongsInDetails(line) ? 'folded' : 'shown',
  );
  if (folded.length === 0) return card;
  const unmarked = folded.map((line) => cardText`${cardTextParts(line).filter((part) => !isMark(part))}`);
  return { ...card, lines: shown, details: [...unmarked, ...(card.details ?? [])] };
}

/** A line that a chat would cut goes on in further lines. */
export function inPieces(line: CardText): readonly CardText[] {
  const pieces = blocksIn(line).length > 0 ? [] : (cardTextAsString(line).match(LINE_PIECE) ?? []);
  return pieces.length <= 1 ? [line] : pieces.map((piece, index) => (index > 0 ? `… ${piece}` : piece));
}

/** Parts the words of some lines from the blocks among them. */
export function takeOutBlocks(all: readonly CardText[]): { lines: CardText[]; code: string[] } {
  const wordsOf = (line: CardText) => cardText`${cardTextParts(line).filter((part) => !isBlock(part))}`;
  return {
    lines: all.map(wordsOf).filter((line) => line !== ''),
    code: all.flatMap(blocksIn).map(({ says }) => says),
  };
}

/** Root's lines for the next step as one block, for readers who have no Details, or whose bot cannot take the step. */
export function rootLinesOfStep(lines: readonly CardText[]): string[] {
  const blocks = lines.flatMap(blocksIn).filter(({ isNextStep }) => isNextStep);
  return blocks.length > 0 ? [blocks.map(({ says }) => says).join('\n')] : [];
}
