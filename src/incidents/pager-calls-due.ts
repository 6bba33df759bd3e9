import { isOneWayChat } from '../config/schema-pagers.ts';
import type { Escalation, Incident } from '../core/incident.ts';
import type { Severity } from '../core/news.ts';
import { isEscalationAnswered } from './escalation.ts';
import type { Pager, PagerMessage } from './pager-services/format.ts';

/** This is what a service learns about an alert from one call. */
export interface PagerCall extends Pick<PagerMessage, 'state' | 'round'> {
  /** The service has taken this many calls about the alert, with this one. */
  readonly count: number;
}

/** `tried` means that the first call was due, and that nobody knows whether it arrived. */
export interface LastPagerCall extends Omit<PagerCall, 'state'> {
  readonly state: PagerCall['state'] | 'tried';
}

export function leastSeverityOf({ severity, service }: Pager): Severity {
  return severity ?? (isOneWayChat(service) ? 'warning' : 'critical');
}

/** In the store a call is `alerting/2/3`. Earlier releases wrote `alerting` and `alerting/2`. */
export const serializePagerCall = ({ state, round, count }: LastPagerCall): string => `${state}/${round}/${count}`;

export function parsePagerCall(stored: string | undefined): LastPagerCall | undefined {
  if (stored === undefined) return undefined;
  const [state, round = '0', count = '1'] = stored.split('/');
  return { state: state as LastPagerCall['state'], round: Number(round), count: Number(count) };
}

/** Returns undefined where the service is up to date, or the alert is silenced or snoozed. */
export function nextPagerCall(
  incident: Incident,
  escalation: Escalation | undefined,
  lastCall: LastPagerCall | undefined,
  now: number,
): PagerCall | undefined {
  if (incident.state === 'resolved') return stateChange(lastCall, 'ok');
  if (isEscalationAnswered(incident, escalation, now)) {
    return incident.acknowledged ? stateChange(lastCall, 'acknowledged') : undefined;
  }
  if (incident.held !== undefined) return undefined;
  const round = escalation?.number ?? 0;
  if (!lastCall || round > lastCall.round) return { state: 'alerting', round, count: (lastCall?.count ?? 0) + 1 };
  return stateChange(lastCall, 'alerting');
}

function stateChange(lastCall: LastPagerCall | undefined, state: PagerCall['state']): PagerCall | undefined {
  if (!lastCall || lastCall.state === state) return undefined;
  return { state, round: lastCall.round, count: lastCall.count + 1 };
}
