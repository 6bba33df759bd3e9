import type { Card, CardText } from '../chat/card.ts';
import { cardText } from '../text/card-text.ts';
import { linesAtMost, listFirstNames } from '../text/format.ts';
import { guestsPart, vmidAndName } from '../text/parts.ts';
import type { GuestName } from './news-facts.ts';
import { isAboutWholeQuestion, type Outcome } from './outcome.ts';

/** Every card names the guests that would not come back in these words. ../ha/survival.ts judges them. */

/** All such guests share one card, which mentions nobody. */
export const SURVIVAL_NEWS = { cause: 'survival', isQuiet: true } as const;

const MAX_NAMED = 4;
const MAX_LINES = 4;

type Reasoned = { readonly guest: GuestName; readonly why: string };

/** Guests with the same reason share a line. */
function linesByReason(reasons: readonly Reasoned[], word: (guests: CardText, why: string) => CardText): CardText[] {
  const lines = [...Map.groupBy(reasons, ({ why }) => why)].map(([why, same]) => {
    const guests = same.map(({ guest }) => guest);
    return word([guestsPart(guests, listFirstNames(guests.map(vmidAndName), MAX_NAMED))], why);
  });
  return linesAtMost(lines, MAX_LINES);
}

export const mayNotComeBackLines = (reasons: readonly Reasoned[]): CardText[] =>
  linesByReason(reasons, (guests, why) => cardText`${guests} may not come back on another node: ${why}.`);

export function ownNodeBackupLines(outcomes: readonly Outcome[]): CardText[] {
  const reasons = outcomes.flatMap(({ guest, node = '', survival }) =>
    guest && survival?.isBackedUpOnlyThere ? [{ guest, why: node }] : [],
  );
  return linesByReason(
    reasons,
    (guests, node) => cardText`Backups of ${guests} are only on the same node, ${node}, and would be lost with it.`,
  );
}

/** Names what was never promised by HA, and so keeps the tick. */
export function survivalRemarks(outcomes: readonly Outcome[]): CardText[] {
  const reasons = outcomes.flatMap(({ guest, survival }) =>
    guest && survival?.remark ? [{ guest, why: survival.remark }] : [],
  );
  return [...mayNotComeBackLines(reasons), ...ownNodeBackupLines(outcomes)];
}

/** Says what the token could not see of these guests, or of all. */
export function uncheckedLines(outcomes: readonly Outcome[], vmids?: ReadonlySet<number>): CardText[] {
  const reasons = outcomes.flatMap(({ guest, survival }) =>
    guest && (vmids?.has(guest.vmid) ?? true) ? (survival?.unchecked ?? []).map((why) => ({ guest, why })) : [],
  );
  return linesByReason(reasons, (guests, what) => cardText`Not checked for ${guests}: ${what}.`);
}

/** Monitoring that is off, or has no recent answer, has no verdict on any guest. */
export function unmonitoredLines(outcomes: readonly Outcome[]): CardText[] {
  const whole = outcomes.find((outcome) => outcome.question === 'guest-runs' && isAboutWholeQuestion(outcome));
  return whole?.state === 'unknown' ? [`Start on another node: not checked (${whole.why}).`] : [];
}

export function uncheckedDetails(...args: Parameters<typeof uncheckedLines>): Pick<Card, 'details'> {
  const details = uncheckedLines(...args);
  return details.length > 0 ? { details } : {};
}
