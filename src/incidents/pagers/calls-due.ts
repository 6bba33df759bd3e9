import type { Escalation, Incident } from '../../core/alerts/incident.ts';
import type { Severity } from '../../core/alerts/news.ts';
import { isAtLeastNow } from '../grouping/points.ts';
import { hasSeverityAtLeast } from '../kinds.ts';
import { isEscalationAnswered, tellersOf } from '../notifying/escalation.ts';
import type { PagerMessage } from './services/format.ts';

/** What a service learns about an alert from one call. */
export interface PagerCall extends Pick<PagerMessage, 'state' | 'round'> {
  /** The service has taken this many calls about the alert, with this one. */
  readonly count: number;
}

/** `tried` means that the first call was due, and that nobody knows whether it arrived. */
export interface LastPagerCall extends Omit<PagerCall, 'state'> {
  readonly state: PagerCall['state'] | 'tried';
}

/** In the store a call is `alerting/2/3`. Earlier releases wrote `alerting` and `alerting/2`. */
export const serializePagerCall = ({ state, round, count }: LastPagerCall): string => `${state}/${round}/${count}`;

export function parsePagerCall(stored: string | undefined): LastPagerCall | undefined {
  if (stored === undefined) return undefined;
  const [state, round = '0', count = '1'] = stored.split('/');
  return { state: state as LastPagerCall['state'], round: Number(round), count: Number(count) };
}

/** The newest change that the service must hear of, and the alert that it is about. */
export interface PagerNews {
  readonly incident: Incident;
  readonly escalation: Escalation;
}

const dueEscalations = ({ escalations = [] }: Incident, least: Severity, now: number) =>
  escalations.filter(({ at, severity }) => at <= now && hasSeverityAtLeast(severity, least));

/** Returns each alert's last change, unless another of them had said as much. The newest comes last. */
export function pagerNewsOf(alerts: readonly Incident[], least: Severity, now: number): readonly PagerNews[] {
  const news = alerts.flatMap((incident) => {
    const escalation = dueEscalations(incident, least, now).findLast((one) => tellersOf(one, alerts).length === 0);
    return escalation ? [{ incident, escalation }] : [];
  });
  return news.sort((one, other) => one.escalation.at - other.escalation.at);
}

/**
 * The alerts of one card are one page, with a follow-up when they are acknowledged or resolved. Returns undefined if
 * none is due. A silence or a snooze holds back a page, and a silence also resolves one that was sent.
 */
export function nextPagerCall(
  alerts: readonly Incident[],
  least: Severity,
  lastCall: LastPagerCall | undefined,
  now: number,
): PagerCall | undefined {
  const open = alerts.filter(({ state }) => state === 'open');
  if (open.every(({ heldFor }) => heldFor === 'silenced')) return stateChange(lastCall, 'ok');
  const isAnswered = (alert: Incident) => isEscalationAnswered(alert, dueEscalations(alert, least, now).at(-1), now);
  if (!open.some((alert) => alert.heldFor === undefined && !isAnswered(alert))) {
    const isAcknowledged = open.some((alert) => alert.acknowledged && isAnswered(alert));
    return isAcknowledged ? stateChange(lastCall, 'acknowledged') : undefined;
  }
  const round = pagerNewsOf(alerts, least, now).reduce((sum, { escalation }) => sum + escalation.number, 0);
  if (!lastCall || round > lastCall.round) return { state: 'alerting', round, count: (lastCall?.count ?? 0) + 1 };
  // What is left of an acknowledged alert may be too mild for this service.
  if (lastCall.state === 'acknowledged' && !open.some((alert) => isAtLeastNow(alert, least))) return undefined;
  return stateChange(lastCall, 'alerting');
}

function stateChange(lastCall: LastPagerCall | undefined, state: PagerCall['state']): PagerCall | undefined {
  if (!lastCall || lastCall.state === state) return undefined;
  return { state, round: lastCall.round, count: lastCall.count + 1 };
}
