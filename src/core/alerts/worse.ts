import { DAY, MINUTE, toMs, toSeconds } from '../basics/time-units.ts';
import { type Absence, type AcceptedState, type Exception, isOngoing, isSpent } from './exception-record.ts';
import type { Incident } from './incident.ts';
import type { News } from './news.ts';
import { isKind, kindHasTrait, kindInfo, type NewsKind } from './news-kinds.ts';
import { type Problem, stateOf } from './problems.ts';
import { hasGuests, isStorageAbsence, type Seen } from './seen-states.ts';
import { exceeds } from './severity.ts';

/** Compares a problem with what the person saw who set a silence. Where that cannot be told, the problem is worse. */

/** How a silence comes to cover a problem. */
export interface Reach {
  readonly by: Exception;
  /** The problem follows from the absence of the subject. */
  readonly follows?: true;
  /** The silence says that a node may be off, and the problem is on that node while it runs. */
  readonly isOnItsNode?: boolean;
}

/** Whether all that must always be told of this problem stood on its card when the silence was set. */
export const wasToldBefore = ({ own }: Seen, { alwaysTold }: Problem): boolean =>
  own.some((state) => isOngoing(state) && alwaysTold.every((name) => state.alwaysTold?.includes(name)));

export function isWorse(reach: Reach, problem: Problem, seen: Seen): boolean {
  const { by: exception, follows, isOnItsNode } = reach;
  const { alerts } = exception;
  const { news, absence } = problem;
  const { states } = seen;
  const inForce = states.filter((state) => !isSpent(state));
  if (inForce.length > 0 && inForce.every((state) => lastsMuchLonger(exception, problem, state))) return true;
  if (!follows && hasOtherCause(seen, problem)) return true;
  if (problem.isAbsence) return absence !== undefined && isWorseAbsence(exception, problem, absence, seen);
  if (follows) return false;
  if (hasOtherReason(seen, problem)) return true;
  if (alerts && (isOtherGuest(states, problem) || isOtherPart(states, problem))) return true;
  // Neither one alert nor the absence of a node says anything about other faults.
  if ((alerts || isOnItsNode) && isNewFault(states, problem)) return true;
  if (problem.isRefusal) return !alerts && problem.kind === 'storage-offline';
  // A missing answer becomes critical by time alone.
  return news !== undefined && problem.kind !== 'cluster-blind' && hasWorsened(seen, problem, news);
}

const AWAY: readonly NewsKind[] = [
  'guest-down',
  'guest-unresponsive',
  'site-down',
  'link-down',
  'qdevice-lost',
  'network-trouble',
  'vpn-trouble',
];

/** Whether it says that something other than a node is away, which can last too long. */
export const isAway = (kind: NewsKind): boolean => isStorageAbsence(kind) || isKind(kind, ...AWAY);

/** A regular absence may take somewhat longer than the one that was accepted. */
function lastsMuchLonger({ readAt = 0 }: Exception, problem: Problem, state: AcceptedState): boolean {
  const { kind, news, openedAt = readAt } = problem;
  if (!news || !(problem.isAbsence || isAway(kind))) return false;
  const awayMs = readAt - (news.startedAt === undefined ? openedAt : toMs(news.startedAt));
  return awayMs > toMs(longestAbsence(state));
}

/** In seconds. What takes no guest with it and was off for days, such as a standby, is off as a rule. */
export function longestAbsence({ declared, lasted, guests }: AcceptedState): number {
  if (declared !== 'regular' || lasted === undefined || (guests.length === 0 && lasted >= DAY)) return Infinity;
  return lasted * (guests.length > 0 ? 2 : 3) + 5 * MINUTE;
}

/** For how many seconds the problem with this key lasted, or has lasted by `now`, which is in epoch milliseconds. */
export function lengthOfProblem(key: string, { news, openedAt, resolvedAt }: Incident, now: number): number {
  const latest = news.findLast(({ incident, phase, startedAt }) => incident === key && phase !== 'ends' && startedAt);
  return Math.max(0, Math.round(toSeconds(resolvedAt ?? now) - (latest?.startedAt ?? toSeconds(openedAt))));
}

const hasOtherCause = ({ own }: Seen, { cause, isAbsence = false }: Problem): boolean =>
  own.length > 0 && (cause !== undefined || isAbsence) && own.every((state) => state.cause !== cause);

function isWorseAbsence(exception: Exception, problem: Problem, absence: Absence, { states, wasOpen }: Seen) {
  const { isOrderly, guests } = absence;
  const isLike = (state: AcceptedState) => {
    if (isOngoing(state) || isSpent(state)) return isOngoing(state);
    const wasSudden = state.isOrderly === false;
    // Nothing is known of the guests behind a line that drops regularly, so only its length is compared.
    // The start of a shutdown is no such drop, and a UPS may be about to switch the bot off too.
    if (wasSudden && state.declared === 'regular')
      return state.kind === 'cluster-blind' ? problem.kind !== 'node-shutdown' : hasGuests(state, guests);
    return hasGuests(state, guests) && (isOrderly || (wasSudden && guests.length === 0));
  };
  // Each habit has its own length: a shutdown for the weekend must not give a power cut two days.
  if (states.length > 0) return !states.some((state) => isLike(state) && !lastsMuchLonger(exception, problem, state));

  // No absence was seen, so a node must not take running guests with it.
  const isShortDrop = !exception.node && problem.kind === 'cluster-blind' && problem.news?.severity !== 'critical';
  return guests.length > 0 && !wasOpen && !isShortDrop;
}

const isOtherGuest = (seen: readonly AcceptedState[], { vmid, isOfGuest }: Problem) =>
  vmid !== undefined && isOfGuest && !seen.some((state) => hasGuests(state, [{ vmid }]));

/** Whether it is about a storage or a mount point that the card did not name. */
const isOtherPart = (seen: readonly AcceptedState[], { oldOn = [], mounts = [] }: Problem) =>
  [...oldOn, ...mounts].some((part) => !seen.some(({ parts }) => parts.includes(part)));

/** A stored acceptance may name no reason. It then lasts until its alert is posted with one. */
function hasOtherReason({ own }: Seen, { kind, reasons = [] }: Problem): boolean {
  const named = own.filter((state) => state.kind === kind && state.parts.length > 0);
  return named.length > 0 && !named.some(({ parts }) => reasons.every((reason) => parts.includes(reason)));
}

/** An outcome has no exact kind, and a failover goes through several. For these, any state with their key counts. */
function isNewFault(seen: readonly AcceptedState[], problem: Problem): boolean {
  const isAnyKind = !problem.news || problem.alwaysTold.length > 0 || kindHasTrait(problem.kind, 'followUp');
  return isOtherGuest(seen, problem) || !seen.some(({ kind }) => isAnyKind || kind === problem.kind);
}

function hasWorsened({ states: seen, isUnknown }: Seen, problem: Problem, news: News): boolean {
  const { kind, history } = problem;
  const isWithin = ({ severity, parts }: AcceptedState) =>
    !exceeds(news.severity, severity) && (news.parts ?? []).every((part) => parts.includes(part));
  const ofKind = seen.filter((state) => state.kind === kind);
  if (ofKind.length > 0) return !ofKind.some(isWithin);
  if (seen.length > 0 && seen.every(({ severity }) => exceeds(news.severity, severity))) return true;
  if (!['storage', 'system'].includes(kindInfo(kind).topic) || isStorageAbsence(kind)) return false;
  if (isUnknown) return true;
  // The silence was set before the alert, so it accepts the state in which that began, unless that is critical.
  const first = history.find((earlier) => earlier.kind === kind) ?? news;
  return news.severity === 'critical' || !isWithin(stateOf(first));
}
