import type { Incident } from '../core/alerts/incident.ts';
import { openMembers } from '../core/alerts/members.ts';
import { hasTrait } from '../core/alerts/news-kinds.ts';
import { DAY, MINUTE, toMs } from '../core/basics/time-units.ts';
import { isOfAbsentNode } from './keep-off-orders.ts';
import { hasSeverityAtLeast } from './kinds.ts';

/** A phone shows one card. This file says what must not push the card of an open outage out of sight, or seem to end it. */

/** Votes are read every five minutes, so it takes this long to see whether the return of a node has restored them. */
const VOTES_SEEN_WITHIN_MS = toMs(6 * MINUTE);

/** Returns the newest posted alert about a failed node or a lost quorum. A planned or expected absence is no outage. */
export const findOpenOutage = (alerts: readonly Incident[]): Incident | undefined =>
  alerts
    .filter(({ state, heldFor, severity }) => state === 'open' && !heldFor && hasSeverityAtLeast(severity, 'warning'))
    .toSorted((a, b) => b.openedAt - a.openedAt)
    .find((alert) => alert.key === 'quorum' || isOfAbsentNode(alert));

/** Whether the card of an alert that has ended may be taken for the end of the outage: it stands below it, or began it. */
export function maySeemToEnd(outage: Incident, { key, openedAt, resolvedAt }: Incident, now: number): boolean {
  if (resolvedAt === undefined || now - resolvedAt > toMs(DAY)) return false;
  return key === 'quorum' ? resolvedAt >= outage.openedAt - toMs(MINUTE) : openedAt >= outage.openedAt;
}

/**
 * The card of an outage advises lowering the expected votes, so their alert goes into its thread. It gets a card of its own
 * if it outlasts the outage, if configured votes have changed too, or if the missing node turns out to be running.
 */
export function followOutage(alert: Incident, outage: Incident | undefined, at: number): Incident['follows'] {
  const { follows, state } = alert;
  if (state === 'resolved') return follows;
  const isOnlyLowered = openMembers(alert).every(({ facts, parts }) => facts?.lowered && parts?.length === 1);
  const isCutOff = outage?.news.findLast(({ kind }) => hasTrait(kind, 'nodeAway'))?.facts?.state === 'cut off';
  if (!isOnlyLowered || isCutOff) return undefined;
  if (outage) return { outage: follows?.outage ?? outage.id };
  const until = follows?.until ?? at + VOTES_SEEN_WITHIN_MS;
  return follows && at < until ? { ...follows, until } : undefined;
}
