import { applyExceptions, type Exception } from '../../core/alerts/exceptions.ts';
import { describeSilence, type Incident } from '../../core/alerts/incident.ts';
import type { JudgedAlert } from '../../core/alerts/problems.ts';
import { inQuotes } from '../../core/text/parts.ts';
import { routeQuietUntil } from '../quiet-hours.ts';
import type { AlertRoute } from '../routes.ts';
import { recurringReason } from './mutes.ts';

/**
 * The way of an alert, with every reason not to notify. In each list, the first stage that objects stops it.
 *
 * 1. `groupNewsInSteps` files news under an alert. Notes and duplicates end there.
 * 2. {@link ALERT_STAGES} hold back a whole alert. It is listed, and posted when the reason ends.
 * 3. `judgeNews` lets a change of a posted alert notify only if it is new, worse or asks for something, and unless
 *    `findMutes` finds that it has the same cause as what was posted, or keeps coming back.
 * 4. `AlertSaver` puts it on the card of another cluster that has reported the same.
 * 5. {@link MESSAGE_STAGES} hold back one card, escalation or reminder at one place. Pagers have `nextPagerCall`.
 */

interface AlertFacts {
  readonly isExisting: boolean;
  readonly exceptions: readonly Exception[];
  readonly at: number;
}

type AlertStage = readonly [Incident['heldFor'], (alert: Incident, facts: AlertFacts) => string | undefined];

const ALERT_STAGES: readonly AlertStage[] = [
  [
    'silenced',
    (alert, { exceptions }) =>
      expectedReason(
        alert,
        exceptions.filter((one) => !isPlanned(one)),
      ),
  ],
  ['existing', (_, { isExisting }) => (isExisting ? 'existed when monitoring started' : undefined)],
  ['planned', (alert, { exceptions }) => (exceptions.some(isPlanned) ? expectedReason(alert, exceptions) : undefined)],
  ['outage', ({ follows }) => follows && `in the thread of alert ${follows.outage}`],
  ['recurring', (alert, { at }) => recurringReason(alert, at)],
];

export interface MessageFacts {
  readonly route: AlertRoute | undefined;
  readonly zone: string;
  readonly now: number;
  /** Somebody has acknowledged or snoozed the card when it showed this change already. */
  readonly isAnswered?: boolean;
  /** The card itself has yet to arrive, and will show this change. */
  readonly isCardLate?: boolean;
}

const MESSAGE_STAGES: readonly ((alert: Incident, facts: MessageFacts) => string | false | undefined)[] = [
  (_, { route }) => !route && 'not-routed',
  (_, { isAnswered }) => isAnswered && 'answered',
  ({ heldFor }) => heldFor,
  ({ state }) => state === 'resolved' && 'ended',
  ({ snoozed }, { now }) => snoozed && snoozed.until > now && 'snoozed',
  ({ severity }, { route, zone, now }) =>
    route && routeQuietUntil(route, severity, zone, now) !== undefined && 'quiet-hours',
  (_, { isCardLate }) => isCardLate && 'card-late',
];

export function findHold(alert: Incident, facts: AlertFacts): Pick<Incident, 'heldFor' | 'held'> {
  // The return of a node ends an alert and its exception together.
  if (alert.state === 'resolved' && alert.heldFor === 'planned') return { heldFor: alert.heldFor, held: alert.held };
  for (const [heldFor, findReason] of ALERT_STAGES) {
    const held = findReason(alert, facts);
    if (held) return { heldFor, held };
  }
  return { heldFor: undefined, held: undefined };
}

export const findMessageHold = (alert: Incident, facts: MessageFacts): string | undefined =>
  MESSAGE_STAGES.map((stage) => stage(alert, facts)).find(Boolean) || undefined;

const isPlanned = ({ source }: Exception): boolean => source === 'run' || source === 'shutdown';

export function expectedReason(alert: JudgedAlert, exceptions: readonly Exception[]): string | undefined {
  const { by } = applyExceptions(exceptions, alert) ?? {};
  if (!by) return undefined;
  const first = by.find(isPlanned) ?? by[0];
  if (isPlanned(first)) return `planned: ${first.reason}`;
  return `silenced: ${describeSilence(first)}${first.reason && `, ${inQuotes(first.reason)}`}`;
}
