import { type Card, type CardFile, type CardText, pointToWholePlan } from '../core/card.ts';
import { LONGEST_CARD_DETAILS, LONGEST_CARD_LINE } from '../core/card-limits.ts';
import type { RequestRecord } from '../core/request.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { countOf } from '../core/text/format.ts';
import { layOutTable } from '../core/text/table.ts';
import { truncate, visibleBlock, visibleLine } from '../core/text/untrusted.ts';
import { withRoot } from '../messages/command-prefix.ts';

/** People must be able to read all that they approve. A plan that a chat would cut comes as a file beside its card. */

/** Discord shows 4,096, of which markup, the votes and the pointer to the file take some. */
const LONGEST_TEXT = 3200;
/** Beside a file the details get only this much, which leaves the rest of a message to the order and the dangers. */
const DETAILS_BESIDE_FILE = 1200;
const DETAIL_BESIDE_FILE = 300;

type PlanText = Required<Pick<Card, 'lines' | 'details'>> & Pick<Card, 'code' | 'table'>;

/**
 * `text` holds nothing that changes with a vote, since Slack would get the file anew each time. The lines of `askedAgain`
 * stand before it, but behind the pointer to the file, which no chat may cut off.
 */
export function fitPlanToCard(
  text: PlanText,
  askedAgain: readonly string[],
  { fingerprint, id, note, plan }: RequestRecord,
  root: string,
): PlanText & Pick<Card, 'files' | 'wholePlan'> {
  const toLine = (line: CardText) => visibleLine(withRoot(cardTextAsString(line), root));
  const lines = text.lines.map(toLine);
  const details = text.details.map(toLine);
  const table = text.table ? layOutTable(text.table) : [];
  const code = (text.code ?? []).map(visibleBlock);
  const parts = [[visibleLine(plan.title)], askedAgain.map(toLine), lines, table, code, details];
  const paragraphs = parts.filter((part) => part.length > 0).map((part) => part.join('\n'));
  const name = `plan-${id}-${fingerprint.slice(0, 8)}.txt`;
  const file: CardFile = { name, type: 'text/plain', text: `${paragraphs.join('\n\n')}\n` };
  const wholePlan = { file, command: `${root}approval show ${id}` };
  const shown = { ...text, lines: [...askedAgain, ...text.lines] };
  if (!fitsEveryChat(lines, details)) {
    const pointer = pointToWholePlan(wholePlan);
    return { ...shown, lines: [pointer, ...shown.lines], details: firstDetails(details, name), files: [file] };
  }
  // Only Discord's adapter knows whether it has less room, as in a channel where the bot lacks Embed Links.
  if (note === '') return { ...shown, wholePlan };
  // People are asked again, and Discord would keep the file of the plan before this one.
  return { ...shown, wholePlan, files: [] };
}

const lengthOf = (lines: readonly string[]): number => lines.reduce((total, line) => total + line.length + 1, 0);

function fitsEveryChat(lines: readonly string[], details: readonly string[]): boolean {
  const all = [...lines, ...details];
  if (all.some((line) => line.length > LONGEST_CARD_LINE)) return false;
  return lengthOf(details) <= LONGEST_CARD_DETAILS && lengthOf(all) <= LONGEST_TEXT;
}

function firstDetails(details: readonly string[], fileName: string): readonly string[] {
  const kept: string[] = [];
  for (const line of details) {
    // Half a name or version would read as another one.
    const shortened = truncate(line, DETAIL_BESIDE_FILE).replace(/ \S+…$/, ' …');
    if (lengthOf([...kept, shortened]) > DETAILS_BESIDE_FILE)
      return [...kept, `… ${countOf(details.length - kept.length, 'more line')} in ${fileName}`];
    kept.push(shortened);
  }
  return kept;
}
