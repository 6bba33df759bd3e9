import { adviceOf } from '../../core/alerts/advice.ts';
import type { CardText } from '../../core/chat/card.ts';
import type { StepRecord } from '../../core/plans/request.ts';
import { cardTextAsString } from '../../core/text/card-text.ts';
import { belongsInDetails, inDetails } from '../../core/text/folded.ts';

/** The card of a run has lines from its steps, its guests and its command. Each may bring a next step, and one stays. */

/** The notes of a run are stored as words, and so is their label. An order to keep a node off is no step. */
export function isNextStep(line: CardText): boolean {
  if (belongsInDetails(line)) return false;
  const advice = adviceOf(line);
  return advice ? advice.id !== 'keep-off' : cardTextAsString(line).startsWith('Next: ');
}

/**
 * A failed step may say how to remove its cause. That goes to Details, below the cause, where the card has a step for
 * what is true now, such as a guest that is off. Of several such remedies, the first stays.
 */
export function withRemediesFolded(lines: readonly CardText[], rows: readonly StepRecord[]): readonly CardText[] {
  const ofSteps = new Set(rows.flatMap(({ note }) => note.split('\n')));
  const isRemedy = (line: CardText) => typeof line === 'string' && isNextStep(line) && ofSteps.has(line);
  const hasOtherStep = lines.some((line) => isNextStep(line) && !isRemedy(line));
  const kept = hasOtherStep ? -1 : lines.findIndex(isRemedy);
  return lines.flatMap((line, n) =>
    isRemedy(line) && n !== kept ? lines.slice(Math.max(n - 1, 0), n + 1).map(inDetails) : [line],
  );
}

/** Each guest of a joint run may have a step of its own. The first stays, unless the run has one for all. */
export function withStepsOfGuestsFolded(lines: readonly CardText[], hasStepForAll: boolean): readonly CardText[] {
  const kept = hasStepForAll ? -1 : lines.findIndex(isNextStep);
  const isFolded = (line: CardText, n: number) => isNextStep(line) && n !== kept;
  if (!lines.some(isFolded)) return lines;
  const marked = lines.map((line, n) => (isFolded(line, n) ? inDetails(line) : line));
  return [...marked, 'Details has the steps for the other guests.'];
}
