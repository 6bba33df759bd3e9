import type { Incident } from '../core/alerts/incident.ts';
import { openMembers } from '../core/alerts/members.ts';
import type { News } from '../core/alerts/news.ts';
import { kindHasTrait } from '../core/alerts/news-kinds.ts';
import { DAY, MINUTE, toMs } from '../core/basics/time-units.ts';
import { isOfAbsentNode } from './keep-off-orders.ts';
import { hasSeverityAtLeast, nodeOfAlertKey } from './kinds.ts';

/** A phone shows one card. This file says what must not push the card of an open outage out of sight, or seem to end it. */

/** After the return of a node, Ceph gets five minutes to start, and the votes are read within that time. */
const ENDS_WITHIN_MS = toMs(6 * MINUTE);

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

/** The card of the outage itself advises lowering the votes, which is safe unless the missing node still runs. */
function isConsequence({ severity, facts, parts, advice, node }: News, outage: Incident | undefined): boolean {
  const isCutOff = outage?.news.findLast(({ kind }) => kindHasTrait(kind, 'nodeAway'))?.facts?.state === 'cut off';
  if (facts?.lowered) return parts?.length === 1 && !isCutOff;
  const isOfThatNode = node !== undefined && (!outage || node === nodeOfAlertKey(outage.key));
  return severity === 'warning' && advice?.id === 'bring-back-nodes' && isOfThatNode;
}

/** A warning that the node's return will end goes into the thread. It is posted if it grows, or outlasts the outage. */
export function followOutage(alert: Incident, outage: Incident | undefined, at: number): Incident['follows'] {
  const { follows, state } = alert;
  if (state === 'resolved') return follows;
  if (!openMembers(alert).every((news) => isConsequence(news, outage))) return undefined;
  if (outage) return { outage: follows?.outage ?? outage.id };
  const until = follows?.until ?? at + ENDS_WITHIN_MS;
  return follows && at < until ? { ...follows, until } : undefined;
}
