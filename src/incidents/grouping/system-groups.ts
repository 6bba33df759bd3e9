import type { News } from '../../core/alerts/news.ts';
import { MINUTE } from '../../core/basics/time-units.ts';

/** This file decides which problems of the systems under the guests, such as Ceph or a VPN, may share a card. */

export const isSystemNews = ({ facts }: News): boolean => typeof facts?.subject === 'string' && 'system' in facts;

/** Data that are stalled or lost must not be one line among full disks, so each such problem has a card of its own. */
export const isDataAtRisk = ({ facts }: News): boolean => facts?.nature === 'data' || facts?.isDamaged === true;

export const isNetworkFault = ({ facts }: News): boolean => facts?.nature === 'wire';

export const mayBeNetworkFault = (news: News): boolean =>
  isNetworkFault(news) || news.kind === 'link-down' || news.kind === 'storage-offline';

/** The signs of one fault can be minutes apart: a VPN server misses a client four minutes after a bond misses its leg. */
const SAME_FAULT_WITHIN = 5 * MINUTE;

const startTimeOf = ({ startedAt, at = 0 }: News): number => startedAt ?? at;

export const affectsAllNodes = ({ facts }: News): boolean => facts?.everywhere === true;

/** A bond's leg that only one node has lost cannot take a share away from all the other nodes. */
const cannotCause = (one: News, other: News): boolean => one.facts?.local === true && affectsAllNodes(other);

/** A failed switch takes down legs, paths, links and tunnels of many nodes at once. */
export const mayShareNetworkFault = (one: News, other: News): boolean =>
  mayBeNetworkFault(one) &&
  mayBeNetworkFault(other) &&
  (isNetworkFault(one) || isNetworkFault(other)) &&
  !cannotCause(one, other) &&
  !cannotCause(other, one) &&
  Math.abs(startTimeOf(one) - startTimeOf(other)) <= SAME_FAULT_WITHIN;
