import type { Escalation, Incident } from '../../core/alerts/incident.ts';
import { openMembers } from '../../core/alerts/members.ts';
import type { Severity } from '../../core/alerts/news.ts';
import { kindHasTrait } from '../../core/alerts/news-kinds.ts';
import { severityRank } from '../../core/alerts/severity.ts';
import { STORED_ADVICE } from '../../core/alerts/stored-news.ts';
import { DAY, HOUR, MINUTE, toMs } from '../../core/basics/time-units.ts';
import { newsHeadline } from '../grouping/ending.ts';
import { currentPoints, currentProblems, isKeepOff, namesOf, type Point } from '../grouping/points.ts';
import { hasSeverityAtLeast } from '../kinds.ts';
import { findMutes, isAcknowledgedOrSnoozed, mutesAfterAnswer } from '../muting/mutes.ts';
import { findRequestDoing } from '../requests-at-work.ts';
import type { AlertCardContext } from '../subjects/subject.ts';

/**
 * An edit notifies nobody. This file decides, for every kind of news, when a change of an open alert must notify again:
 * something is new, gets worse, or asks for another step, even if acknowledged. Times are epoch milliseconds.
 */

/** The pause between two escalations of one alert doubles up to these, so that a storm does not become a flood. */
const LONGEST_PAUSE_MS = toMs(HOUR);
const LONGEST_CRITICAL_PAUSE_MS = toMs(MINUTE);
/** This many escalations within a day are posted without a pause. */
const ESCALATIONS_WITHOUT_PAUSE = 2;
const JUST_OPENED_MS = toMs(15);
const MAX_ESCALATIONS = 10;
const MAX_POINTS = 200;

/** What an alert had not reported before. */
export type AlertChange = Pick<Escalation, 'why' | 'severity' | 'title' | 'members' | 'points' | 'toldBy'>;

/** `change` must notify, and is undefined where an edit of the card is enough. `muted` may have to notify later. */
export function judgeNews(before: Incident, after: Incident, at: number) {
  const onCard = new Set(namesOf(currentPoints(before)));
  const fresh = currentPoints(after)
    .filter(({ name, news }) => !onCard.has(name) && hasSeverityAtLeast(news.severity, 'warning'))
    .filter(
      (point) => after.state === 'open' && !isImprovement(point, before) && !mayRepeatStoredAdvice(point, before),
    );
  const { due, muted } = findMutes(before, fresh, at);
  return { muted, change: isEarlyRefinement(due, before, at) ? undefined : changeOf(due, mainReason(due, before)) };
}

export function changeOf(points: readonly Point[], why: Escalation['why']): AlertChange | undefined {
  const last = points.at(-1);
  if (!last) return undefined;
  return {
    why,
    severity: points.map(({ news }) => news.severity).reduce(higherSeverity),
    title: newsHeadline(last.news),
    members: [...new Set(points.map(({ news }) => news.incident))],
    points: namesOf(points.slice(0, MAX_POINTS)),
  };
}

/**
 * Whether the change only repeats the card of a request: a step that can wait and is being done, or the lost changes that
 * a recovery has kept. A message about it would hide that card, and wake people for their own work.
 */
export function isWorkOfRequest(
  change: AlertChange,
  alert: Incident,
  { handledBy, requests }: AlertCardContext,
): boolean {
  const problems = currentProblems(alert.news);
  if (change.why !== 'asks') return false;
  if (!change.points.every((name) => isKeepOff({ name })))
    return change.severity === 'warning' && !!handledBy && !problems.some(({ advice }) => advice?.urgent);
  // A recovery disables the job before it moves the guest, but monitoring may see the move first.
  const jobs = problems.flatMap(({ facts }) => facts?.rescue ?? []);
  return (
    jobs.length > 0 && jobs.every(({ job }) => findRequestDoing({ command: 'recover', options: { job } }, requests))
  );
}

/** A drive or a disk that has got better asks for less, which is no reason to notify. */
function isImprovement({ why, news }: Point, before: Incident): boolean {
  if (why !== 'asks' || !kindHasTrait(news.kind, 'levels')) return false;
  const previous = openMembers(before).find(({ incident }) => incident === news.incident);
  return previous !== undefined && severityRank(news.severity) < severityRank(previous.severity);
}

const higherSeverity = (one: Severity, other: Severity): Severity =>
  severityRank(other) > severityRank(one) ? other : one;

/** The log that names the cause is read a moment after the failure. A person who opens the notification sees both. */
function isEarlyRefinement(points: readonly Point[], before: Incident, at: number): boolean {
  const isBetterAdvice = (point: Point) =>
    point.why === 'asks' && point.news.severity !== 'critical' && !isKeepOff(point);
  return at - before.openedAt < JUST_OPENED_MS && !isAcknowledgedOrSnoozed(before, at) && points.every(isBetterAdvice);
}

function mainReason(points: readonly Point[], before: Incident): Escalation['why'] {
  if (points.some(isKeepOff)) return 'asks';
  const knownMembers = new Set(openMembers(before).map(({ incident }) => incident));
  if (points.some(({ why, news }) => why === 'worse' && knownMembers.has(news.incident))) return 'worse';
  return points.some(({ why }) => why === 'new') ? 'new' : 'asks';
}

/** Advice that an earlier release stored has no id. Only a new urgent order is taken to differ from it. */
function mayRepeatStoredAdvice(point: Point, before: Incident): boolean {
  const { incident, advice } = point.news;
  if (point.why !== 'asks' || isKeepOff(point) || !advice) return false;
  return currentProblems(before.news).some(
    (old) => old.incident === incident && old.advice?.id === STORED_ADVICE && (!advice.urgent || old.advice.urgent),
  );
}

/** Returns the incident with that change among its escalations. Its card is already posted at `places`. */
export function addEscalation(
  before: Incident,
  after: Incident,
  change: AlertChange,
  places: readonly string[],
  at: number,
): Incident {
  const earlier = after.escalations ?? [];
  const past = earlier.filter((escalation) => escalation.at <= at);
  const pending = earlier.find((escalation) => escalation.at > at);
  const merged = pending ? mergeChanges(pending, change) : change;
  const isUrgent = isAcknowledgedOrSnoozed(before, at) || severityRank(change.severity) > severityRank(before.severity);
  const added: Escalation = {
    ...merged,
    number: (past.at(-1)?.number ?? 0) + 1,
    at: isUrgent ? at : Math.max(at, endOfPause(past, merged.severity, at)),
    places,
    reminders: after.reminders,
  };
  const escalations = [...past, added].slice(-MAX_ESCALATIONS);
  // A warning beside a critical problem that somebody has acknowledged must not wake them for that problem again.
  const isWorst = currentProblems(after.news).every(({ severity }) => hasSeverityAtLeast(merged.severity, severity));
  return { ...after, escalations, ...(isWorst && { acknowledged: undefined, snoozed: undefined }) };
}

const mergeChanges = (pending: AlertChange, change: AlertChange): AlertChange => ({
  why: pending.why,
  title: pending.title,
  severity: higherSeverity(pending.severity, change.severity),
  members: [...new Set([...pending.members, ...change.members])],
  points: [...pending.points, ...change.points].slice(0, MAX_POINTS),
  toldBy: pending.toldBy?.filter((id) => change.toldBy?.includes(id)),
});

function endOfPause(past: readonly Escalation[], severity: Severity, at: number): number {
  const withinDay = past.filter((escalation) => at - escalation.at < toMs(DAY));
  const last = withinDay.at(-1);
  if (!last || withinDay.length < ESCALATIONS_WITHOUT_PAUSE) return at;
  const pauseMs = toMs(MINUTE) * 2 ** (withinDay.length - ESCALATIONS_WITHOUT_PAUSE);
  const longestMs = severity === 'critical' ? LONGEST_CRITICAL_PAUSE_MS : LONGEST_PAUSE_MS;
  return last.at + Math.min(pauseMs, longestMs);
}

/** A person who acknowledges or snoozes has just read the card, and has seen what has changed on it. */
export const withoutPendingMessages = (incident: Incident, at: number): Incident => ({
  ...incident,
  escalations: incident.escalations?.filter((escalation) => escalation.at <= at),
  muted: mutesAfterAnswer(incident),
});

/** Whether somebody acknowledged or snoozed the alert when that change was already on its card. */
export function isEscalationAnswered(
  { acknowledged, snoozed }: Incident,
  escalation: Escalation | undefined,
  now: number,
): boolean {
  const since = escalation?.at ?? 0;
  const isSnoozed = snoozed !== undefined && snoozed.until > now && snoozed.at >= since;
  return isSnoozed || (acknowledged !== undefined && acknowledged.at >= since);
}

/** Returns those of `alerts` that had already said what the escalation says. */
export const tellersOf = (escalation: Escalation | undefined, alerts: readonly Incident[]): readonly Incident[] =>
  alerts.filter(({ id }) => escalation?.toldBy?.includes(id));
