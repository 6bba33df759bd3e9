import { DAY, MINUTE, toMs } from '../basics/time-units.ts';
import type { AcceptedState, Exception, ExceptionSubject, Expectation } from './exception-record.ts';
import type { Incident } from './incident.ts';
import type { News } from './news.ts';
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

/** An accepted state allows a green tick. A failure with an end, or anything for some hours, is only put off. */
function accepts({ source, since, until }: Exception, { kind }: Problem): boolean {
  if (source === 'run' || source === 'shutdown') return false;
  if (until === undefined || source !== 'silence' || kind === 'backup-not-covered') return true;
  const isFailure = ['backup', 'datastore', 'replication'].includes(KINDS[kind].topic);
  return !isFailure && until - (since ?? until) > toMs(DAY);
}

const exceeds = (severity: Severity, limit: Severity): boolean => severityRank(severity) > severityRank(limit);

function covers(exception: Exception, problem: Problem): boolean {
  const { source, closes, effects } = exception;
  if (closes !== undefined) return false;
  if (effects) return effects.some((effect) => covers({ source, reason: '', nodeBackFor: 0, ...effect }, problem));
  if (isBeyondLimits(exception, problem) || mayResetNode(problem)) return false;
  if (followsFromNode(exception, problem) || followsFromStorage(exception, problem)) return true;
  if (!coversOwnSubject(exception)) return false;
  return withSameSpace(exception, problem).some((one) => isAbout(one, problem) && !isWorseThanAccepted(one, problem));
}

/** A storage and its datastore are full together. Only the alert knows how the other one stood. */
function withSameSpace(exception: Exception, { kind, datastore }: Problem): Exception[] {
  const others = kind === 'storage-full' && exception.awayWith?.filter((other) => other.datastore === datastore);
  return [
    exception,
    ...(others || []).map(({ storage }) => ({ ...exception, storage, datastore, accepted: undefined })),
  ];
}

const isBeyondLimits = ({ upTo = 'critical', begunBy = Number.POSITIVE_INFINITY }: Exception, { news }: Problem) =>
  news !== undefined && (exceeds(news.severity, upTo) || toMs(news.startedAt ?? 0) > begunBy);

/** While HA is in use, lost quorum is a problem even if only a standby node is off. */
const mayResetNode = ({ kind, news }: Problem) => kind === 'quorum-lost' && (news?.facts?.haReset ?? 'no') !== 'no';

/** The notice of a shutdown is still posted, and a run names by kind what else it causes. */
const coversOwnSubject = ({ source, kind }: Exception) => (source === 'run' ? Boolean(kind) : source !== 'shutdown');

/** Until 0.6.0, a ZFS that does not answer had the key of the node's stalled disks, and silences have stored that. */
const isKeyOf = (stored: string, { key }: Pick<Problem, 'key'>): boolean =>
  key === stored || (stored.startsWith('storage/stalls/') && key === `${stored}/zfs`);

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
  node !== undefined && (vmid ?? storage ?? job ?? alerts) === undefined && (!kind || hasTrait(kind, 'nodeAway'));

export const allowsAbsentStorage = ({ storage, datastore, vmid, job, alerts, kind }: ExceptionSubject): boolean =>
  (storage ?? datastore) !== undefined &&
  (vmid ?? job ?? alerts) === undefined &&
  (!kind || kind === 'storage-offline');

/** These are seconds after the return of a node. Proxmox retries a failed replication after up to 30 minutes. */
const SETTLES_WITHIN = 5 * MINUTE;
const REPLICATION_RESUMES_WITHIN = 35 * MINUTE;

function followsFromNode(exception: Exception, problem: Problem): boolean {
  const { source, node = '' } = exception;
  if (!allowsAbsentNode(exception) || isLeftToOtherEffects(exception, problem)) return false;
  if (problem.isNodeAbsence) return source === 'silence' && problem.needs.includes(node);
  if (!provesAbsence(problem) && hasSettled(exception, problem)) return false;
  if (problem.kind === 'ceph-health') return source === 'shutdown' && problem.news?.severity !== 'critical';
  return problem.needs.includes(node);
}

/** A run names the guests that it stops, and nothing follows from an effect that names its kind. */
const isLeftToOtherEffects = ({ source, kind }: Exception, problem: Problem) =>
  source === 'run' && (kind !== undefined || isKind(problem.kind, 'guest-down', 'guest-restarted', 'site-down'));

const provesAbsence = ({ kind }: Problem) => isKind(kind, 'cluster-blind', 'quorum-lost');

const hasSettled = ({ nodeBackFor = Number.POSITIVE_INFINITY }: Exception, { kind }: Problem) =>
  nodeBackFor > (KINDS[kind].topic === 'replication' ? REPLICATION_RESUMES_WITHIN : SETTLES_WITHIN);

function followsFromStorage(exception: Exception, problem: Problem): boolean {
  const { storage, node, awayWith = [] } = exception;
  if (!allowsAbsentStorage(exception)) return false;
  if (problem.swappedOutOf && problem.swappedOutOf === storage) return true;
  if (node !== undefined) return false;
  if (problem.needsStorage) return [exception, ...awayWith].some((one) => one.storage === problem.needsStorage);
  if (problem.kind === 'storage-offline') return awayWith.some((other) => isAbsenceOf(other, problem));
  return isWorkOnServer(exception) && awayWith.some((other) => problem.failedOn.includes(other.storage));
}

const isAbsenceOf = (subject: ExceptionSubject, problem: Problem) =>
  !problem.isRefusal && subject.datastore === problem.datastore && isAbout(subject, problem);

/** Whoever works on a Backup Server expects the backups to it to fail. What is still wrong at the end is posted then. */
const isWorkOnServer = ({ storage = '', datastore, kind, until }: Exception) =>
  storage.startsWith('pbs:') && until !== undefined && (kind ?? datastore) === undefined;

/** Under a silence with no end, a worse state is posted again, as when a storage fills further. */
function isWorseThanAccepted(exception: Exception, problem: Problem): boolean {
  const { source, until, alerts } = exception;
  if (source !== 'silence') return false;
  const known = statesWhenSet(exception, problem);
  if (alerts && (isOtherGuest(known, problem) || isOtherStorage(known, problem))) return true;
  if (until !== undefined) return false;
  // That a node may be off says nothing about what fails on it while it runs.
  if (allowsAbsentNode(exception) && isNewFault(known, problem)) return true;
  if (problem.isRefusal) return !alerts && problem.kind === 'storage-offline';
  return problem.news !== undefined && !worsensByTimeAlone(problem) && hasWorsened(known, problem, problem.news);
}

/** Earlier releases stored no state, but the alert still knows how it stood then. */
function statesWhenSet({ accepted, since = 0 }: Exception, { key, history }: Problem): AcceptedState[] {
  if (accepted) return accepted.filter((state) => isKeyOf(state.key, { key }));
  const then = history.findLast(({ at }) => at !== undefined && toMs(at) <= since);
  return then ? [stateOf(then)] : [];
}

const isOtherGuest = (known: readonly AcceptedState[], { vmid, isOfGuest }: Problem) =>
  vmid !== undefined && isOfGuest && !known.some(({ guests }) => guests.some((guest) => guest.vmid === vmid));

const isOtherStorage = (known: readonly AcceptedState[], { oldOn = [] }: Problem) =>
  oldOn.some((storage) => !known.some(({ parts }) => parts.includes(storage)));

/** An outcome has no exact kind, so any state with its key counts. */
const isNewFault = (known: readonly AcceptedState[], problem: Problem) =>
  isOtherGuest(known, problem) || !known.some(({ kind }) => !problem.news || kind === problem.kind);

const worsensByTimeAlone = ({ isNodeAbsence, kind }: Problem) => isNodeAbsence || kind === 'cluster-blind';

const hasDegrees = ({ kind }: News) =>
  ['storage', 'system'].includes(KINDS[kind].topic) && !kindWithAliases(kind).includes('storage-offline');

function hasWorsened(known: readonly AcceptedState[], { kind, isOfGuest, history }: Problem, news: News): boolean {
  const isWithin = ({ severity, parts }: AcceptedState) =>
    !exceeds(news.severity, severity) && (isOfGuest || (news.parts ?? []).every((part) => parts.includes(part)));
  const ofKind = known.filter((state) => state.kind === kind);
  if (ofKind.length > 0) return !ofKind.some(isWithin);
  if (known.length > 0 && known.every(({ severity }) => exceeds(news.severity, severity))) return true;
  // The silence was set before the alert, so it accepts the state in which that began, unless that is critical.
  const first = history.find((earlier) => earlier.kind === kind) ?? news;
  return hasDegrees(news) && (news.severity === 'critical' || !isWithin(stateOf(first)));
}
