import type { Incident } from '../core/incident.ts';
import type { News } from '../core/news.ts';

/** Which troubles of the systems under the guests may share a card. */

export const isOfSystem = ({ facts }: News): boolean => typeof facts?.['subject'] === 'string' && 'system' in facts;

/** Data that stand still or are lost must not be one line among full disks: each such matter has a card of its own. */
export const isDamage = ({ incident, facts }: News): boolean =>
  facts?.['nature'] === 'data' || /^zfs\/.+\/data$/.test(incident);

export const saysWire = ({ facts }: News): boolean => facts?.['nature'] === 'wire';

export const isOnWire = (news: News): boolean =>
  saysWire(news) || news.kind === 'link-down' || news.kind === 'storage-offline';

/** Seconds: a VPN server misses a client four minutes after a bond misses its leg. */
const AT_ONCE = 300;

const began = ({ startedAt, at = 0 }: News): number => startedAt ?? at;

export const isEverywhere = ({ facts }: News): boolean => facts?.['everywhere'] === true;

/** A leg that one node alone has lost takes no share from all the others. */
const cannotCause = (one: News, other: News): boolean => one.facts?.['local'] === true && isEverywhere(other);

/** A dead switch takes legs, paths, links and tunnels of many nodes at once. */
export const haveOneWire = (one: News, other: News): boolean =>
  isOnWire(one) &&
  isOnWire(other) &&
  (saysWire(one) || saysWire(other)) &&
  !cannotCause(one, other) &&
  !cannotCause(other, one) &&
  Math.abs(began(one) - began(other)) <= AT_ONCE;

/** Nobody hears an edit: what is critical is no mere row of a card that woke nobody, or that somebody has put aside. */
export function wouldHide(incident: Incident, news: News, at: number): boolean {
  if (news.severity !== 'critical' || !(isOfSystem(news) || incident.news.some(isOfSystem))) return false;
  const { severity, acknowledged, snoozed, openedAt } = incident;
  const isPosted = openedAt !== at;
  return acknowledged !== undefined || (snoozed?.until ?? 0) > at || (isPosted && severity !== 'critical');
}

/** Whether a member has become too grave for its card as that stands. */
export function outgrows(incident: Incident, news: News, at: number): boolean {
  const last = incident.news.findLast((one) => one.incident === news.incident);
  if (!last || !isOfSystem(news)) return false;
  return (isDamage(news) && !isDamage(last)) || (last.severity !== 'critical' && wouldHide(incident, news, at));
}
