import type { CommandOffer } from '../chat/card.ts';
import { isAboutPastEvent } from './closing.ts';
import type { Incident } from './incident.ts';
import { isKind, kindHasTrait } from './news-kinds.ts';
import { type Problem, problemsOfAlert } from './problems.ts';

export const EXPECTED_LABEL = 'This is expected…';

export const REGULAR_LABEL = 'This happens regularly…';

/** Nothing is left to expect of a problem that has ended, except its return, and nobody expects a damaged disk. */
function expectedLabelOf(alert: Incident): string {
  if (alert.state !== 'open') return REGULAR_LABEL;
  const title = titleOfMarking(alert);
  return title ? `${title}…` : EXPECTED_LABEL;
}

/** These alerts ask for work that the bot cannot see, so a person says that it is over. */
export function titleOfMarking(alert: Incident): string | undefined {
  if (alert.kind === 'disk-in-doubt') return 'Mark as checked';
  return isKind(alert.kind, 'bot-trouble', 'sender-may-return') && isAboutPastEvent(alert) ? 'Mark as done' : undefined;
}

/** The button with which a person accepts an alert, if there is anything to accept. A past event has no end to ask for. */
export function expectedOffers(alert: Incident, label = expectedLabelOf(alert)): readonly CommandOffer[] {
  const { id, state, heldFor, kind } = alert;
  if (isKind(kind, 'test', 'schedule-blocked') || kindHasTrait(kind, 'unsilenceable')) return [];
  if (heldFor === 'silenced' || (state !== 'open' && whyNoHabit(alert))) return [];
  const isClosing = state === 'open' && isAboutPastEvent(alert);
  const asked: CommandOffer['options'] = kind === 'guest-twin-runs' ? { for: '' } : { for: '', regular: '' };
  return [{ label, command: 'alert silence', options: { id, reason: '', ...(!isClosing && asked) } }];
}

/** Says why an alert that has ended cannot be declared regular. The words continue “It has ended, and”. */
export function whyNoHabit(alert: Incident): string | undefined {
  const problems = problemsOfAlert(alert, []);
  if (problems.every(({ news }) => news && isAboutPastEvent({ news: [news] }))) return 'was about a single event';
  if (alert.kind === 'failover-cleanup' || problems.some(({ alwaysTold }) => alwaysTold.length > 0))
    return 'was about something that is always posted';
  const isUnexplained = ({ key, isAbsence, isRefusal, absence }: Problem) =>
    (isAbsence || (key === 'blind' && !isRefusal)) && !absence?.isOrderly;
  return !alert.absences && problems.some(isUnexplained) ? 'did not record whether a node was shut down' : undefined;
}

/** An answer may belong to no cluster, so its buttons name theirs. */
export const expectedOffersInAnswer = (alert: Incident, label?: string): readonly CommandOffer[] =>
  expectedOffers(alert, label).map((offer) => ({ ...offer, options: { ...offer.options, cluster: alert.cluster } }));

const MAX_BUTTONS = 10;

/** On a card that lists several alerts, each button begins with the id of its own. */
export const offersForEach = <Offer>(
  alerts: readonly Incident[],
  offersOf: (alert: Incident, label?: string) => readonly Offer[],
): Offer[] =>
  alerts
    .flatMap((alert) => offersOf(alert, alerts.length > 1 ? `${alert.id}: ${expectedLabelOf(alert)}` : undefined))
    .slice(0, MAX_BUTTONS);
