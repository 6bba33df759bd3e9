import { DAY, MINUTE, toMs } from '../basics/time-units.ts';
import type { AcceptedState, Exception, ExceptionSubject, Expectation } from './exception-record.ts';
import type { Incident } from './incident.ts';
import { hasTrait, isKind, KINDS, kindWithAliases } from './news-kinds.ts';
import type { Outcome } from './outcome.ts';
import { type Problem, problemOfOutcome, problemsOfAlert, stateOf } from './problems.ts';
import { type Severity, severityRank } from './severity.ts';

export type { AcceptedState, Exception, ExceptionSubject, Expectation };

/** This file gives the one answer to "is this expected?", for alerts and outcomes. Times are epoch milliseconds. */

/** Returns undefined unless the exceptions together cover all that is wrong. */
export function applyExceptions(
  exceptions: readonly Exception[],
  to: Pick<Incident, 'news'> | Outcome,
): Expectation | undefined {
  if (exceptions.length === 0) return undefined;
  const allNodes = exceptions.find((exception) => exception.allNodes)?.allNodes ?? [];
  const problems = 'news' in to ? problemsOfAlert(to, allNodes) : problemOfOutcome(to);
  const used = new Set<Exception>();
  let verdict: Expectation['verdict'] = 'accepted';
  for (const problem of problems) {
    const covering = exceptions.filter((exception) => covers(exception, problem));
    const accepting = covering.find((exception) => accepts(exception, problem));
    const best = accepting ?? covering[0];
    if (!best) return undefined;
    if (!accepting) verdict = 'put-off';
    used.add(best);
  }
  const [first, ...others] = used;
  return first && { verdict, by: [first, ...others] };
}

/** A state may be intended for some weeks. A failure with an end, or anything for some hours, still has to be fixed. */
function accepts({ source, since, until }: Exception, { kind }: Problem): boolean {
  if (source === 'run' || source === 'shutdown') return false;
  if (until === undefined || source !== 'silence' || kind === 'backup-not-covered') return true;
  const isFailure = ['backup', 'datastore', 'replication'].includes(KINDS[kind].topic);
  return !isFailure && until - (since ?? until) > toMs(DAY);
}

const exceeds = (severity: Severity, limit: Severity): boolean => severityRank(severity) > severityRank(limit);

function covers(exception: Exception, problem: Problem): boolean {
  const { source, closes, effects, upTo = 'critical', begunBy = Number.POSITIVE_INFINITY } = exception;
  const { kind, news } = problem;
  if (closes !== undefined) return false;
  if (effects) return effects.some((effect) => covers({ source, reason: '', nodeBackFor: 0, ...effect }, problem));
  if (news && (exceeds(news.severity, upTo) || toMs(news.startedAt ?? 0) > begunBy)) return false;
  if (kind === 'quorum-lost' && (news?.facts?.haReset ?? 'no') !== 'no') return false;
  if (followsFromNode(exception, problem) || followsFromStorage(exception, problem)) return true;
  // The notice of a shutdown is still posted, and a run names by kind what else it causes.
  if (source === 'shutdown' || (source === 'run' && exception.kind === undefined)) return false;
  return isAbout(exception, problem) && !isWorseThanAccepted(exception, problem);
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
    (subject.alerts?.includes(problem.key) ?? true)
  );
}

/** Whether it says that a node may be off, and not only that something on that node may be wrong. */
export const allowsAbsentNode = ({ node, vmid, storage, job, alerts, kind }: ExceptionSubject): boolean =>
  node !== undefined && (vmid ?? storage ?? job ?? alerts) === undefined && (!kind || hasTrait(kind, 'nodeAway'));

export const allowsAbsentStorage = ({ storage, datastore, vmid, job, alerts, kind }: ExceptionSubject): boolean =>
  (storage ?? datastore) !== undefined &&
  (vmid ?? job ?? alerts) === undefined &&
  (!kind || kind === 'storage-offline');

/** These are seconds after the return of a node. Proxmox retries a failed replication after up to 30 minutes. */
const SETTLES_WITHIN = 5 * MINUTE;
const REPLICATION_RESUMES_WITHIN = 35 * MINUTE;

function followsFromNode(exception: Exception, { kind, news, needs, isNodeAbsence }: Problem): boolean {
  const { source, node = '', nodeBackFor = Number.POSITIVE_INFINITY } = exception;
  if (!allowsAbsentNode(exception) || (source === 'run' && exception.kind)) return false;
  if (isNodeAbsence) return source === 'silence' && needs.includes(node);
  // These two prove the absence themselves.
  if (isKind(kind, 'cluster-blind', 'quorum-lost')) return needs.includes(node);
  // A run names the guests that it stops.
  if (source === 'run' && isKind(kind, 'guest-down', 'guest-restarted', 'site-down')) return false;
  if (nodeBackFor > (KINDS[kind].topic === 'replication' ? REPLICATION_RESUMES_WITHIN : SETTLES_WITHIN)) return false;
  if (kind === 'ceph-health') return source === 'shutdown' && news?.severity !== 'critical';
  return needs.includes(node);
}

function followsFromStorage(exception: Exception, problem: Problem): boolean {
  if (problem.swappedOutOf && problem.swappedOutOf === exception.storage) return allowsAbsentStorage(exception);
  if (!allowsAbsentStorage(exception) || exception.node !== undefined) return false;
  const { storage, datastore, kind, until, awayWith = [] } = exception;
  if (problem.needsStorage) return [exception, ...awayWith].some((one) => one.storage === problem.needsStorage);
  if (problem.kind === 'storage-offline')
    return (
      !problem.isRefusal && awayWith.some((other) => other.datastore === problem.datastore && isAbout(other, problem))
    );
  // Whoever works on a Backup Server expects the backups to it to fail. What is still wrong at the end is posted then.
  const isWork = storage?.startsWith('pbs:') && until !== undefined && (kind ?? datastore) === undefined;
  return Boolean(isWork) && awayWith.some((other) => problem.failedOn.includes(other.storage));
}

function isWorseThanAccepted(exception: Exception, problem: Problem): boolean {
  const { source, until, since = 0, alerts } = exception;
  const { news, key, kind, vmid, history } = problem;
  if (source !== 'silence') return false;
  // Earlier releases stored no state, but the alert still knows how it stood then.
  const known =
    exception.accepted?.filter((state) => state.key === key) ??
    history
      .filter(({ at }) => at !== undefined && toMs(at) <= since)
      .slice(-1)
      .map(stateOf);
  const ofKind = known.filter((state) => state.kind === kind);
  const hasGuest = ({ guests }: AcceptedState) => guests.some((guest) => guest.vmid === vmid);
  const isOtherGuest = vmid !== undefined && problem.isOfGuest && !known.some(hasGuest);
  const isOtherStorage = problem.oldOn?.some((storage) => !known.some(({ parts }) => parts.includes(storage)));
  if (alerts && (isOtherGuest || isOtherStorage)) return true;
  if (until !== undefined) return false;
  // That a node may be off says nothing about what fails on it while it runs.
  if (allowsAbsentNode(exception) && (known.length === 0 || isOtherGuest || (news && ofKind.length === 0))) return true;
  if (!news) return false;
  if (problem.isRefusal) return !alerts && kind === 'storage-offline';
  // These become critical by time alone.
  if (problem.isNodeAbsence || kind === 'cluster-blind') return false;
  const isWithin = ({ severity, parts }: AcceptedState) =>
    !exceeds(news.severity, severity) &&
    (problem.isOfGuest || (news.parts ?? []).every((part) => parts.includes(part)));
  if (ofKind.length > 0) return !ofKind.some(isWithin);
  if (known.length > 0 && known.every(({ severity }) => exceeds(news.severity, severity))) return true;
  if (!['storage', 'system'].includes(KINDS[kind].topic) || kindWithAliases(kind).includes('storage-offline'))
    return false;
  // It was set before the alert, so it accepts the state in which that began, unless that is critical.
  return news.severity === 'critical' || !isWithin(stateOf(history.find((earlier) => earlier.kind === kind) ?? news));
}
