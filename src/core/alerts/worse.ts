import { DAY, MINUTE, toMs } from '../basics/time-units.ts';
import { type Absence, type AcceptedState, type Exception, isOngoing, isSpent } from './exception-record.ts';
import type { News } from './news.ts';
import { hasTrait, isKind, KINDS, kindWithAliases, type NewsKind } from './news-kinds.ts';
import { isKeyOf, type Problem, stateOf } from './problems.ts';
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

/** Returns the states to compare with. For what follows from an absence, these are the states of that absence. */
export function statesSeen({ by, follows }: Reach, problem: Problem): AcceptedState[] {
  if (!follows && !problem.isAbsence) return statesOfKey(by, problem);
  const states = (by.accepted ?? []).filter(({ key }) => !by.alerts || key === problem.key);
  return states.filter(
    ({ kind, isOrderly }) => isOrderly !== undefined || (!problem.isAbsence && isStorageAbsence(kind)),
  );
}

/** Earlier releases stored no state, but the alert may still know how it stood then. */
function statesOfKey({ accepted, since = 0 }: Exception, { key, history }: Problem): AcceptedState[] {
  if (accepted) return accepted.filter((state) => isKeyOf(state.key, { key }) && !isSpent(state));
  const then = history.findLast(({ at }) => at !== undefined && toMs(at) <= since);
  return then ? [stateOf(then)] : [];
}

export const wasOpenWhenSet = ({ since = 0 }: Exception, { openedAt, news }: Problem): boolean =>
  openedAt !== undefined && Math.max(openedAt, toMs(news?.startedAt ?? 0)) <= since;

/** Whether all that must always be told of this problem stood on its card when the silence was set. */
export function wasToldBefore(exception: Exception, problem: Problem): boolean {
  const { since = 0 } = exception;
  return statesOfKey(exception, problem).some((state) =>
    state.declared
      ? isOngoing(state) && problem.alwaysTold.every((name) => state.alwaysTold?.includes(name))
      : wasOpenWhenSet(exception, problem) && problem.history.every(({ at }) => toMs(at ?? Infinity) <= since),
  );
}

export function isWorse(reach: Reach, problem: Problem, seen: readonly AcceptedState[]): boolean {
  const { by: exception, follows, isOnItsNode } = reach;
  const { alerts } = exception;
  const { news, absence } = problem;
  if (lastsMuchLonger(exception, problem, seen)) return true;
  if (!follows && hasOtherCause(exception, problem)) return true;
  if (problem.isAbsence) return absence !== undefined && isWorseAbsence(exception, problem, absence, seen);
  if (follows) return false;
  if (alerts && (isOtherGuest(seen, problem) || isOtherStorage(seen, problem))) return true;
  // Neither one alert nor the absence of a node says anything about other faults.
  if ((alerts || isOnItsNode) && isNewFault(seen, problem)) return true;
  if (problem.isRefusal) return !alerts && problem.kind === 'storage-offline';
  // A missing answer becomes critical by time alone.
  return news !== undefined && problem.kind !== 'cluster-blind' && hasWorsened(exception, seen, problem, news);
}

const isStorageAbsence = (kind: NewsKind) => kindWithAliases(kind).includes('storage-offline');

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
function lastsMuchLonger({ readAt = 0 }: Exception, problem: Problem, seen: readonly AcceptedState[]): boolean {
  const { kind, news, openedAt = readAt } = problem;
  if (!news || !(problem.isAbsence || isAway(kind))) return false;
  const awayMs = readAt - (news.startedAt === undefined ? openedAt : toMs(news.startedAt));
  const inForce = seen.filter((state) => !isSpent(state));
  return inForce.length > 0 && inForce.every((state) => awayMs > toMs(longestAbsence(state)));
}

/** In seconds. What takes no guest with it and was off for days, such as a standby, is off as a rule. */
function longestAbsence({ declared, lasted, guests }: AcceptedState): number {
  if (declared !== 'regular' || lasted === undefined || (guests.length === 0 && lasted >= DAY)) return Infinity;
  return lasted * (guests.length > 0 ? 2 : 3) + 5 * MINUTE;
}

/** The button of earlier releases stored no cause, so it is known only while that same problem lasts. */
function hasOtherCause(exception: Exception, problem: Problem): boolean {
  const states = statesOfKey(exception, problem);
  if (states.length === 0 || (problem.cause === undefined && !problem.isAbsence)) return false;
  const isUnknown = problem.cause !== undefined && exception.alerts && !wasOpenWhenSet(exception, problem);
  return states.every(({ declared, cause }) => (declared ? cause !== problem.cause : isUnknown));
}

function isWorseAbsence(exception: Exception, problem: Problem, absence: Absence, seen: readonly AcceptedState[]) {
  const { accepted, node } = exception;
  const { isOrderly, guests } = absence;
  const hasAllGuests = (state: AcceptedState) => guests.every(({ vmid }) => hasGuest(state, vmid));
  const isLike = (state: AcceptedState) => {
    if (isOngoing(state) || isSpent(state)) return isOngoing(state);
    const wasSudden = state.isOrderly === false;
    // Nothing is known of the guests behind a line that drops regularly, so only its length is compared.
    if (wasSudden && state.declared === 'regular') return state.kind === 'cluster-blind' || hasAllGuests(state);
    return hasAllGuests(state) && (isOrderly || (wasSudden && guests.length === 0));
  };
  if (seen.length > 0) return !seen.some(isLike);

  // No absence was stored, so a node must not take running guests with it. Two habits of earlier releases go on.
  if (guests.length === 0 || wasOpenWhenSet(exception, problem)) return false;
  const isShortDrop = node === undefined && problem.kind === 'cluster-blind' && problem.news?.severity !== 'critical';
  const mayBeShutDown = accepted?.length === 0 ? problem.kind === 'cluster-blind' : accepted?.some(hasAllGuests);
  return !isShortDrop && !(isOrderly && mayBeShutDown);
}

const hasGuest = ({ guests }: AcceptedState, vmid: number) => guests.some((guest) => guest.vmid === vmid);

const isOtherGuest = (seen: readonly AcceptedState[], { vmid, isOfGuest }: Problem) =>
  vmid !== undefined && isOfGuest && !seen.some((state) => hasGuest(state, vmid));

const isOtherStorage = (seen: readonly AcceptedState[], { oldOn = [] }: Problem) =>
  oldOn.some((storage) => !seen.some(({ parts }) => parts.includes(storage)));

/** An outcome has no exact kind, and a failover goes through several. For these, any state with their key counts. */
function isNewFault(seen: readonly AcceptedState[], problem: Problem): boolean {
  const isAnyKind = !problem.news || problem.alwaysTold.length > 0 || hasTrait(problem.kind, 'followUp');
  return isOtherGuest(seen, problem) || !seen.some(({ kind }) => isAnyKind || kind === problem.kind);
}

function hasWorsened(exception: Exception, seen: readonly AcceptedState[], problem: Problem, news: News): boolean {
  const { kind, history } = problem;
  const isWithin = ({ severity, parts }: AcceptedState) =>
    !exceeds(news.severity, severity) && (news.parts ?? []).every((part) => parts.includes(part));
  const ofKind = seen.filter((state) => state.kind === kind);
  if (ofKind.length > 0) return !ofKind.some(isWithin);
  if (seen.length > 0 && seen.every(({ severity }) => exceeds(news.severity, severity))) return true;
  if (!['storage', 'system'].includes(KINDS[kind].topic) || isStorageAbsence(kind)) return false;
  // No state was stored, and the alert has changed since, so nothing says how it stood.
  if (!exception.accepted && seen.length === 0 && wasOpenWhenSet(exception, problem)) return true;
  // The silence was set before the alert, so it accepts the state in which that began, unless that is critical.
  const first = history.find((earlier) => earlier.kind === kind) ?? news;
  return news.severity === 'critical' || !isWithin(stateOf(first));
}
