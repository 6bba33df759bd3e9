import { DAY, MINUTE, toMs } from '../basics/time-units.ts';
import type { AcceptedState, Exception, ExceptionSubject, Expectation } from './exception-record.ts';
import { isKind, kindHasTrait, kindInfo, kindWithAliases, type NewsKind } from './news-kinds.ts';
import type { Outcome } from './outcome.ts';
import { isKeyOf, type JudgedAlert, type Problem, problemOfOutcome, problemsOfAlert } from './problems.ts';
import { type Seen, whatWasSeen } from './seen-states.ts';
import { exceeds } from './severity.ts';
import { isWorse, type Reach, wasToldBefore } from './worse.ts';

export type { AcceptedState, Exception, ExceptionSubject, Expectation };

/** This file gives the one answer to "is this expected?", for alerts and outcomes. Times are epoch milliseconds. */

type Verdict = Expectation['verdict'];

interface Source {
  /** Which alerts about its subject it covers, besides what follows from the subject's absence. */
  readonly own: 'all' | 'of-its-kind' | 'none';
  /** A person has set it. Only then does it cover the news that a node is away, and is there a seen state to compare. */
  readonly isByPerson?: true;
  readonly allowsTick?: true;
  /** What does not follow from a node's absence under it, and what does although it needs no certain node. */
  readonly leaves?: readonly NewsKind[];
  readonly adds?: readonly NewsKind[];
}

const SOURCES: Readonly<Record<Exception['source'], Source>> = {
  silence: { own: 'all', isByPerson: true, allowsTick: true },
  // A run names the guests that it stops.
  run: { own: 'of-its-kind', leaves: ['guest-down', 'guest-restarted', 'site-down'] },
  shutdown: { own: 'none', adds: ['ceph-health'] },
  'usual-absence': { own: 'all', allowsTick: true },
  rule: { own: 'all', allowsTick: true },
  tag: { own: 'all', allowsTick: true },
  config: { own: 'all', allowsTick: true },
};

/** Returns undefined unless the exceptions together cover all that is wrong. */
export function applyExceptions(exceptions: readonly Exception[], to: JudgedAlert | Outcome): Expectation | undefined {
  if (exceptions.length === 0) return undefined;
  const { allNodes = [], absences } = exceptions.find((exception) => exception.allNodes) ?? {};
  const used = new Set<Exception>();
  let verdict: Verdict = 'accepted';
  for (const problem of 'news' in to ? problemsOfAlert(to, allNodes, absences) : problemOfOutcome(to)) {
    const verdicts = exceptions.map((exception) => judge(exception, problem));
    const best = exceptions[verdicts.indexOf('accepted')] ?? exceptions[verdicts.indexOf('put-off')];
    if (!best) return undefined;
    if (!verdicts.includes('accepted')) verdict = 'put-off';
    used.add(best);
  }
  const [first, ...others] = used;
  return first && { verdict, by: [first, ...others] };
}

/** The rules, in their order. Without a verdict, this exception does not hold the problem back. */
function judge(exception: Exception, problem: Problem): Verdict | undefined {
  const { source, effects } = exception;
  if (effects)
    return effects.map((effect) => judge({ source, reason: '', nodeBackFor: 0, ...effect }, problem)).find(Boolean);

  const reach = reachOf(exception, problem);
  if (!reach) return undefined;
  const seen = SOURCES[source].isByPerson && whatWasSeen(reach.by, problem, reach.follows);

  // 1. Some things are always told.
  if (mustBeTold(exception, problem, seen)) return undefined;
  if (!seen) return SOURCES[source].allowsTick ? 'accepted' : 'put-off';

  // 2. A silence accepts what the person saw, and nothing worse. 3. The button's ends with its problem.
  const isWindow = isMaintenanceWindow(reach.by, problem, seen);
  if (!isWindow && isWorse(reach, problem, seen)) return undefined;

  // 4. A maintenance window covers whatever happens to its subject, and gives it no tick.
  return isWindow || isOnlyPutOff(exception, problem) ? 'put-off' : 'accepted';
}

/** A node's kinds do not count as typed, since a failover is told in the alert of its node. */
function mustBeTold(exception: Exception, problem: Problem, seen: Seen | undefined): boolean {
  if (problem.alwaysTold.length === 0) return false;
  if (!seen || kindHasTrait(problem.kind, 'unsilenceable')) return true;
  const isTyped = exception.kind === problem.kind && kindInfo(problem.kind).topic !== 'node';
  // A node that HA is about to reset is no past event that somebody could have taken note of.
  return !isTyped && (problem.kind === 'quorum-lost' || !wasToldBefore(seen, problem));
}

/** It was typed with an end, and before this problem began. */
function isMaintenanceWindow(exception: Exception, problem: Problem, { states, isTyped }: Seen): boolean {
  // Whoever takes some hours to give a full storage new disks expects it to go away.
  const isWorkedOn = isForHours(exception) && problem.kind === 'storage-offline';
  const isUnseen = states.every(({ kind }) => isWorkedOn && kind === 'storage-full');
  return isTyped && exception.until !== undefined && isUnseen;
}

const isForHours = ({ since, until }: Exception) => until !== undefined && until - (since ?? until) <= toMs(DAY);

/** A failure with an end, or anything for some hours, is still to be mended. */
function isOnlyPutOff(exception: Exception, { kind }: Problem): boolean {
  if (exception.until === undefined || kind === 'backup-not-covered') return false;
  return ['backup', 'datastore', 'replication'].includes(kindInfo(kind).topic) || isForHours(exception);
}

/** Whether the problem is about the exception's subject, or `follows` from the absence of that. */
function reachOf(exception: Exception, problem: Problem): Reach | undefined {
  const { source, kind, closes, upTo = 'critical', begunBy = Number.POSITIVE_INFINITY } = exception;
  const { news } = problem;
  if (closes !== undefined) return undefined;
  if (news && (exceeds(news.severity, upTo) || toMs(news.startedAt ?? 0) > begunBy)) return undefined;
  const { own } = SOURCES[source];
  const isOnlyItsKind = own === 'of-its-kind' && kind !== undefined;
  if (!isOnlyItsKind && (followsFromNode(exception, problem) || followsFromStorage(exception, problem)))
    return { by: exception, follows: true };
  const by = (own === 'all' || isOnlyItsKind) && withSameSpace(exception, problem).find((one) => isAbout(one, problem));
  return by ? { by, isOnItsNode: allowsAbsentNode(by) } : undefined;
}

/** A storage and its datastore are full together. Only the alert knows how the other one stood. */
function withSameSpace(exception: Exception, { kind, datastore }: Problem): Exception[] {
  const others = kind === 'storage-full' && exception.awayWith?.filter((other) => other.datastore === datastore);
  const same = (others || []).map(({ storage }) => ({ ...exception, storage, datastore, accepted: undefined }));
  return [exception, ...same];
}

export function isAbout(subject: ExceptionSubject, problem: Problem): boolean {
  const isAmong = <T>(wanted: T | undefined, ...found: readonly T[]) => wanted === undefined || found.includes(wanted);
  return (
    isAmong(subject.kind, ...kindWithAliases(problem.kind)) &&
    isAmong(subject.node, ...problem.nodes) &&
    isAmong(subject.vmid, problem.vmid) &&
    isAmong(subject.storage, ...problem.storages, subject.datastore || subject.job ? problem.server : undefined) &&
    isAmong(subject.datastore, problem.datastore) &&
    isAmong(subject.job, problem.job) &&
    (subject.alerts?.some((key) => isKeyOf(key, problem)) ?? true)
  );
}

/** Whether it says that a node may be off, and not only that something on that node may be wrong. */
export const allowsAbsentNode = ({ node, vmid, storage, job, alerts, kind }: ExceptionSubject): boolean =>
  node !== undefined && (vmid ?? storage ?? job ?? alerts) === undefined && (!kind || kindHasTrait(kind, 'nodeAway'));

export const allowsAbsentStorage = ({ storage, datastore, vmid, job, alerts, kind }: ExceptionSubject): boolean =>
  (storage ?? datastore) !== undefined &&
  (vmid ?? job ?? alerts) === undefined &&
  (!kind || kind === 'storage-offline');

/** These are seconds after the return of a node. Proxmox retries a failed replication after up to 30 minutes. */
const SETTLES_WITHIN = 5 * MINUTE;
export const REPLICATION_RESUMES_WITHIN = 35 * MINUTE;

function followsFromNode(exception: Exception, problem: Problem): boolean {
  const { source, node = '', nodeBackFor = Number.POSITIVE_INFINITY } = exception;
  const { isByPerson = false, leaves = [], adds = [] } = SOURCES[source];
  const { kind, needs, news } = problem;
  if (!allowsAbsentNode(exception) || isKind(kind, ...leaves)) return false;
  if (problem.isAbsence) return needs.includes(node) && (isByPerson || isKind(kind, 'cluster-blind', 'quorum-lost'));
  // Whoever takes a node out for some hours may also stop its part of Ceph while it is on.
  if (kind === 'ceph-health' && isByPerson && isForHours(exception)) return needs.includes(node);
  if (nodeBackFor > (kindInfo(kind).topic === 'replication' ? REPLICATION_RESUMES_WITHIN : SETTLES_WITHIN))
    return false;
  return needs.includes(node) || (isKind(kind, ...adds) && news?.severity !== 'critical');
}

function followsFromStorage(exception: Exception, problem: Problem): boolean {
  const { storage, node, awayWith = [] } = exception;
  if (!allowsAbsentStorage(exception)) return false;
  if (problem.swappedOutOf && problem.swappedOutOf === storage) return true;
  if (node !== undefined) return false;
  if (problem.needsStorage) return [exception, ...awayWith].some((one) => one.storage === problem.needsStorage);
  if (problem.kind === 'storage-offline')
    return !problem.isRefusal && awayWith.some((one) => one.datastore === problem.datastore && isAbout(one, problem));
  return isWorkOnServer(exception) && awayWith.some((other) => problem.failedOn.includes(other.storage));
}

/** Whoever works on a Backup Server expects the backups to it to fail. What is still wrong at the end is posted then. */
const isWorkOnServer = ({ storage = '', datastore, kind, until }: Exception) =>
  storage.startsWith('pbs:') && until !== undefined && (kind ?? datastore) === undefined;
