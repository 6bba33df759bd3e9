import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';
import { MINUTE } from '../core/time-units.ts';

/** This file decides which problems of the systems under the guests, such as Ceph or a VPN, may share a card. */

export const isOfSystem = ({ facts }: News): boolean => typeof facts?.['subject'] === 'string' && 'system' in facts;

/** Data that are stalled or lost must not be one line among full disks, so each such problem has a card of its own. */
export const isDamage = ({ incident, facts }: News): boolean =>
  facts?.['nature'] === 'data' || /^zfs\/.+\/data$/.test(incident);

/** Whether the detector says that the problem is one of the network. */
export const saysWire = ({ facts }: News): boolean => facts?.['nature'] === 'wire';

export const isOnWire = (news: News): boolean =>
  saysWire(news) || news.kind === 'link-down' || news.kind === 'storage-offline';

/** The signs of one fault can be minutes apart: a VPN server misses a client four minutes after a bond misses its leg. */
const SAME_FAULT_WITHIN = 5 * MINUTE;

const startTimeOf = ({ startedAt, at = 0 }: News): number => startedAt ?? at;

export const isEverywhere = ({ facts }: News): boolean => facts?.['everywhere'] === true;

/** A bond's leg that only one node has lost cannot take a share away from all the other nodes. */
const cannotCause = (one: News, other: News): boolean => one.facts?.['local'] === true && isEverywhere(other);

/** A failed switch takes down legs, paths, links and tunnels of many nodes at once. */
export const haveOneWire = (one: News, other: News): boolean =>
  isOnWire(one) &&
  isOnWire(other) &&
  (saysWire(one) || saysWire(other)) &&
  !cannotCause(one, other) &&
  !cannotCause(other, one) &&
  Math.abs(startTimeOf(one) - startTimeOf(other)) <= SAME_FAULT_WITHIN;

/**
 * Whether adding critical news to this incident would hide it. An edit notifies nobody, so it must not become a mere row
 * of a card that woke nobody, or that somebody has acknowledged or snoozed.
 */
export function wouldHide(incident: Incident, news: News, at: number): boolean {
  if (news.severity !== 'critical' || !(isOfSystem(news) || incident.news.some(isOfSystem))) return false;
  const { severity, acknowledged, snoozed, openedAt } = incident;
  const isPosted = openedAt !== at;
  return acknowledged !== undefined || (snoozed?.until ?? 0) > at || (isPosted && severity !== 'critical');
}

/** Whether a member has become too severe for the card that it is on. */
export function outgrows(incident: Incident, news: News, at: number): boolean {
  const previous = incident.news.findLast((item) => item.incident === news.incident);
  if (!previous || !isOfSystem(news)) return false;
  if (isDamage(news) && !isDamage(previous)) return true;
  return previous.severity !== 'critical' && wouldHide(incident, news, at);
}
