import type { CommandOffer } from '../chat/card.ts';
import { isAboutPastEvent } from './closing.ts';
import type { Incident } from './incident.ts';

export const EXPECTED_LABEL = 'This is expected…';

/** The button with which a person accepts an alert, if there is anything to accept. A past event has no end to ask for. */
export function expectedOffers(alert: Incident, label = EXPECTED_LABEL): readonly CommandOffer[] {
  const { id, state, heldFor, kind } = alert;
  if (state !== 'open' || heldFor === 'silenced' || kind === 'test') return [];
  return [
    {
      label,
      command: 'alert silence',
      options: { id, reason: '', ...(!isAboutPastEvent(alert) && { for: '', regular: '' }) },
    },
  ];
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
    .flatMap((alert) => offersOf(alert, alerts.length > 1 ? `${alert.id}: ${EXPECTED_LABEL}` : undefined))
    .slice(0, MAX_BUTTONS);
