import type { Advice, CardText, CommandOffer } from '../chat/card.ts';
import { cardText, cardTextAsString, cardTextParts } from '../text/card-text.ts';

/** What an alert says. Decisions read its parts and the fields of its advice, and never its sentences. */
export interface Wording {
  /** It says what happened, and to what. */
  readonly title: CardText;
  /** What that means, the decisive fact first. */
  readonly lines: readonly CardText[];
  readonly advice?: Advice;
  /** All of it in plain lines, for pagers and `replay --json`. Only {@link worded} writes it. */
  readonly text: string;
}

export function worded(
  title: CardText,
  lines: readonly CardText[] = [],
  advice?: Advice,
): Wording & { readonly offers?: readonly CommandOffer[] } {
  const all = [title, ...lines, ...adviceLines(advice), ...(advice?.shell ?? [])];
  // A name with a line break must not become a line of ours.
  const text = all.map((line) => cardTextAsString(line).replace(/[\r\n]+/g, ' ')).join('\n');
  return { title, lines, advice, text, ...(advice?.command && { offers: [advice.command] }) };
}

export function nextStep({ says, further: _, shell: __, ...advice }: Advice, label = 'Next: '): CardText {
  return cardText`${{ says: label, advice }}${says}`;
}

export const adviceLines = (advice: Advice | undefined, label?: string): CardText[] =>
  advice ? [nextStep(advice, label), ...(advice.further ?? [])] : [];

export function adviceOf(line: CardText): Advice | undefined {
  const parts = cardTextParts(line);
  for (const [index, part] of parts.entries()) {
    if (typeof part !== 'string' && 'advice' in part) return { ...part.advice, says: parts.slice(index + 1) };
  }
  return undefined;
}
