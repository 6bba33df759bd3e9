import type { Card, CardFile, CardText } from '../core/card.ts';
import type { RequestRecord } from '../core/request.ts';
import { cardTextAsString } from '../core/text/card-text.ts';
import { countOf } from '../core/text/format.ts';
import { truncate, visibleBlock, visibleLine } from '../core/text/untrusted.ts';
import { withRoot } from '../messages/command-prefix.ts';

/** People must be able to read all that they approve. A plan that a chat would cut comes as a file beside its card. */

/** Slack shows so many characters of a line, and of all details together. */
const LONGEST_LINE = 600;
const LONGEST_DETAILS = 1500;
/** Discord shows 4,096, of which markup, the votes and the pointer to the file take some. */
const LONGEST_TEXT = 3200;
/** Beside a file the details get only this much, which leaves the rest of a message to the order and the dangers. */
const DETAILS_BESIDE_FILE = 1200;
const DETAIL_BESIDE_FILE = 300;

type PlanText = Required<Pick<Card, 'lines' | 'details'>> & Pick<Card, 'code'>;

/** `text` holds nothing that changes with a vote, since Slack would get the file anew each time. */
export function fitPlanToCard(
  text: PlanText,
  { fingerprint, id, note, plan }: RequestRecord,
  root: string,
): PlanText & Pick<Card, 'files'> {
  const toLine = (line: CardText) => visibleLine(withRoot(cardTextAsString(line), root));
  const lines = text.lines.map(toLine);
  const details = text.details.map(toLine);
  if (fitsEveryChat(lines, details)) {
    // People are asked again, and Discord would keep the file of the plan before this one.
    return note === '' ? text : { ...text, files: [] };
  }
  const parts = [[visibleLine(plan.title)], lines, (text.code ?? []).map(visibleBlock), details];
  const paragraphs = parts.filter((part) => part.length > 0).map((part) => part.join('\n'));
  const name = `plan-${id}-${fingerprint.slice(0, 8)}.txt`;
  const file: CardFile = { name, type: 'text/plain', text: `${paragraphs.join('\n\n')}\n` };
  const pointer = `This card is SHORTENED. Read the whole plan in ${name}, or with {root}approval show ${id}`;
  return { ...text, lines: [pointer, ...text.lines], details: firstDetails(details, name), files: [file] };
}

const lengthOf = (lines: readonly string[]): number => lines.reduce((total, line) => total + line.length + 1, 0);

function fitsEveryChat(lines: readonly string[], details: readonly string[]): boolean {
  const all = [...lines, ...details];
  if (all.some((line) => line.length > LONGEST_LINE)) return false;
  return lengthOf(details) <= LONGEST_DETAILS && lengthOf(all) <= LONGEST_TEXT;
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
