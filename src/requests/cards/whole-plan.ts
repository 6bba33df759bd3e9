import { type Card, type CardFile, type CardText, pointToWholePlan } from '../../core/chat/card.ts';
import { LONGEST_CARD_LINE, leadingLinesWithin, lengthOfLines, MOST_DETAILS } from '../../core/chat/card-limits.ts';
import type { RequestRecord } from '../../core/plans/request.ts';
import { asCode, cardText, cardTextAsString, partsWithRoot, withRoot } from '../../core/text/card-text.ts';
import { takeOutBlocks, withLinesFolded } from '../../core/text/folded.ts';
import { layOutTable } from '../../core/text/table.ts';
import { moreItemsNote, truncate, visibleBlock, visibleLine } from '../../core/text/untrusted.ts';

/** People must be able to read all that they approve. A plan that a chat would cut comes as a file beside its card. */

/** Discord shows 4,096, of which markup, the votes and the pointer to the file take some. */
const LONGEST_TEXT = 3200;
const CODE_BESIDE_FILE = 800;
const EACH_END_OF_FAILURE = 950;
/** Slack shows so many rows of a table, and Discord so many blocks of code beside the rest. */
const MOST_LINES = 100;
const MOST_BLOCKS = 12;

type PlanText = Required<Pick<Card, 'lines' | 'details'>> & Pick<Card, 'code' | 'table'>;

/**
 * `text` holds nothing that changes with a vote, since Slack would get the file anew each time. The lines of `askedAgain`
 * stand before it, but behind the pointer to the file, which no chat may cut off.
 */
export function fitPlanToCard(
  written: PlanText,
  askedAgain: readonly string[],
  { fingerprint, id, note, plan }: RequestRecord,
  root: string,
): PlanText & Pick<Card, 'files' | 'wholePlan'> {
  const text = withLinesFolded(written);
  const toLine = (line: CardText) => visibleLine(cardTextAsString(partsWithRoot(line, root)));
  const lines = text.lines.map(toLine);
  const folded = takeOutBlocks(text.details);
  const details = [...folded.lines.map(toLine), ...folded.code.map(visibleBlock)];
  const table = text.table ? layOutTable(text.table) : [];
  const code = (text.code ?? []).map(visibleBlock);
  const parts = [[visibleLine(plan.title)], askedAgain.map(toLine), lines, table, code, details];
  const paragraphs = parts.filter((part) => part.length > 0).map((part) => part.join('\n'));
  const name = `plan-${id}-${fingerprint.slice(0, 8)}.txt`;
  const file: CardFile = { name, type: 'text/plain', text: `${paragraphs.join('\n\n')}\n` };
  const ways = { command: `${root}approval show ${id}` };
  const wholePlan = { ...ways, file };
  const shown = { ...text, lines: [...askedAgain, ...text.lines] };
  const above = [...askedAgain, ...lines];
  const blocks = [...table, ...code];
  const pointer = pointToWholePlan(wholePlan);
  if (!fitsEveryChat(above, blocks))
    return {
      ...shown,
      lines: [pointer, ...shown.lines],
      code: text.code && code.map(firstCodeLines),
      files: [file],
      wholePlan: { ...ways, isShortened: true },
    };
  // Where only the details are too long, all that decides is still on the card, and the pointer stays out of its way.
  if (details.length > MOST_DETAILS)
    return { ...shown, details: [pointer, ...shown.details], files: [file], wholePlan: ways };
  // Only Discord's adapter knows whether it has less room, as in a channel where the bot lacks Embed Links.
  if (note === '') return { ...shown, wholePlan };
  // People are asked again, and Discord would keep the file of the plan before this one.
  return { ...shown, wholePlan, files: [] };
}

function fitsEveryChat(lines: readonly string[], blocks: readonly string[]): boolean {
  const all = [...lines, ...blocks.flatMap((block) => block.split('\n'))];
  if (all.length > MOST_LINES || all.some((line) => line.length > LONGEST_CARD_LINE)) return false;
  return lengthOfLines(all) <= LONGEST_TEXT;
}

/** Half a line would read as another command, so a line is shown whole or not at all. */
const firstCodeLines = (block: string): string => withRestCounted(block.split('\n'), CODE_BESIDE_FILE).join('\n');

function withRestCounted(lines: readonly string[], room: number): readonly string[] {
  const kept = leadingLinesWithin(lines, room);
  return kept.length === lines.length ? lines : [...kept, moreItemsNote(lines.length - kept.length, 'line')];
}

/**
 * Chats cut a card from its end, where that of a failed run says how to go on. So a long one loses its middle instead,
 * and comes whole as a file.
 */
export function fitFailureToCard<C extends Card>(written: C, id: string, root: string): C {
  const card = withLinesFolded(written);
  const lines = (card.lines ?? []).map(cardTextAsString);
  const code = card.code ?? [];
  if (code.length <= MOST_BLOCKS && fitsEveryChat(lines, code)) return card;
  const shortened = lines.map((line) => truncate(line, LONGEST_CARD_LINE));
  const first = leadingLinesWithin(shortened, EACH_END_OF_FAILURE);
  const last = leadingLinesWithin(shortened.slice(first.length).reverse(), EACH_END_OF_FAILURE).toReversed();
  const blocks = [...code, ...takeOutBlocks(card.details ?? []).code];
  const text = [card.title, ...lines.map((line) => withRoot(line, root)), ...blocks].map(visibleBlock).join('\n');
  return {
    ...card,
    lines: [...first, cardText`… This card is shortened. Every step: ${asCode(`${root}run show ${id}`)}`, ...last],
    code: card.code && [firstCodeLines(code.join('\n'))],
    files: [{ name: `run-${id}.txt`, type: 'text/plain', text: `${text}\n` }],
  };
}
