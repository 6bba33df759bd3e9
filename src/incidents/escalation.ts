import type { Escalation, Incident } from '../core/incident.ts';
import type { News, Severity } from '../core/news.ts';
import { hasTrait, KINDS } from '../core/news-kinds.ts';
import { SEVERITIES, severityRank } from '../core/severity.ts';
import { STORED_ADVICE } from '../core/stored-news.ts';
import { DAY, HOUR, MINUTE, toMs } from '../core/time-units.ts';
import { followsFromFailedBackups, haveOneCause } from './causes.ts';
import { newsHeadline } from './ending.ts';
import { FLAP_WINDOW_MS, GROUP_WINDOW_MS, isFlapping, openMembers } from './grouping.ts';
import { guestsWithProblem, hasSeverityAtLeast } from './kinds.ts';
import { isSystemNews } from './system-groups.ts';

/**
 * An edit notifies nobody. This file decides, for every kind of news, when a change of an open alert must notify again:
 * something is new, is worse, or asks for another step. Times are epoch milliseconds.
 */

/** The pause between two escalations of one alert doubles up to these, so that a storm does not become a flood. */
const LONGEST_PAUSE_MS = toMs(HOUR);
const LONGEST_CRITICAL_PAUSE_MS = toMs(MINUTE);
/** This many escalations within a day are posted without a pause. */
const ESCALATIONS_WITHOUT_PAUSE = 2;
const JUST_OPENED_MS = toMs(15);
const MAX_ESCALATIONS = 10;
const MAX_POINTS = 200;

/** This is what an alert had not reported before. */
export type AlertChange = Pick<Escalation, 'why' | 'severity' | 'title' | 'members' | 'points' | 'toldBy'>;

/** A point is one statement of a news item: a severity, an affected thing, or a next step. */
interface Point {
  readonly why: Escalation['why'];
  /** The same statement always has the same name. */
  readonly name: string;
  readonly news: News;
}

/** Returns undefined where an edit of the card is enough. */
export function findNotifiableChange(before: Incident, after: Incident, at: number): AlertChange | undefined {
  if (after.state !== 'open') return undefined;
  const reported = reportedPointNames(before, at);
  const unreported = currentProblems(after.news)
    .filter((news) => hasSeverityAtLeast(news.severity, 'warning'))
    .flatMap(pointsOf)
    .filter(
      (point) => !reported.has(point.name) && !isImprovement(point, before) && !mayRepeatStoredAdvice(point, before),
    );
  const explained = explainedByKnownCause(before, [...new Set(unreported.map(({ news }) => news))], at);
  const points = unreported.filter((point) => isKeepOff(point) || !explained.has(point.news));
  const last = points.at(-1);
  if (!last || isEarlyRefinement(points, before, at)) return undefined;
  return {
    why: mainReason(points, before),
    severity: points.map(({ news }) => news.severity).reduce(higherSeverity),
    title: newsHeadline(last.news),
    members: [...new Set(points.map(({ news }) => news.incident))],
    points: points.slice(0, MAX_POINTS).map(({ name }) => name),
  };
}

/** That a node must stay off matters more than all that came with it, and no storm explains it away. */
const KEEP_OFF = 'keep-off';
const isKeepOff = ({ name }: Point): boolean => name.endsWith(` asks ${KEEP_OFF}`);

/** A drive or a disk that has got better asks for less, which is no reason to notify. */
function isImprovement({ why, news }: Point, before: Incident): boolean {
  if (why !== 'asks' || !hasTrait(news.kind, 'levels')) return false;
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

/**
 * Returns, for each open member, the newest news of each kind, guest, node and job since that member last ended.
 * A system says everything in each of its news, so only the kind counts there.
 */
function currentProblems(history: readonly News[]): News[] {
  const byMember = new Map<string, Map<string, News>>();
  for (const news of history) {
    const { incident, phase, kind, guest, node, jobId } = news;
    if (phase === 'ends') byMember.delete(incident);
    if (phase === 'ends' || phase === 'note') continue;
    const topic = isSystemNews(news) ? kind : [kind, guest?.vmid, node, jobId].join();
    const byTopic = byMember.get(incident) ?? new Map<string, News>();
    byMember.set(incident, byTopic.set(topic, news));
  }
  return [...byMember.values()].flatMap((byTopic) => [...byTopic.values()]);
}

/** An alert keeps the highest severity that it has had. This says whether it is still critical. */
export const isCriticalNow = ({ news }: Incident): boolean =>
  currentProblems(news).some(({ severity }) => severity === 'critical');

function pointsOf(news: News): Point[] {
  const point = (why: Point['why'], name: string): Point => ({ why, name: `${news.incident} ${why} ${name}`, news });
  const severities = SEVERITIES.filter((severity) => hasSeverityAtLeast(news.severity, severity));
  const partReason = hasTrait(news.kind, 'levels') ? 'worse' : 'new';
  return [
    ...severities.map((severity) => point('worse', severity)),
    ...problemNames(news).map((name) => point('new', name)),
    ...(news.parts ?? []).map((part) => point(partReason, part)),
    ...stepNames(news).map((name) => point('asks', name)),
  ];
}

function problemNames(news: News): string[] {
  const { kind, guest } = news;
  if (hasTrait(kind, 'followUp')) return [];
  // Guests that merely suffer from a pool or a node are not problems of their own.
  const isAboutGuests = guest !== undefined || KINDS[kind].topic === 'backup' || KINDS[kind].topic === 'guest';
  if (!isAboutGuests) return [kind];
  return [kind, ...guestsWithProblem(news).map(({ vmid }) => `${kind} ${vmid}`)];
}

function stepNames(news: News): string[] {
  const { id = 'wait' } = news.advice ?? {};
  const names = id === 'wait' ? [] : [id];
  if (news.facts?.rescue?.length) names.push(KEEP_OFF);
  return names;
}

/** Advice that an earlier release stored has no id. Only a new urgent order is taken to differ from it. */
function mayRepeatStoredAdvice(point: Point, before: Incident): boolean {
  const { incident, advice } = point.news;
  if (point.why !== 'asks' || isKeepOff(point) || !advice) return false;
  return currentProblems(before.news).some(
    (old) => old.incident === incident && old.advice?.id === STORED_ADVICE && (!advice.urgent || old.advice.urgent),
  );
}

/** Either covers what stood on the card at that time, and nothing else. */
const isAcknowledgedOrSnoozed = ({ acknowledged, snoozed }: Incident, at: number): boolean =>
  acknowledged !== undefined || (snoozed !== undefined && snoozed.until > at);

/** What was reported within the last half hour is not new when it comes back, so that flapping stays quiet. */
function reportedPointNames(incident: Incident, at: number): ReadonlySet<string> {
  const { news, changedAt, escalations = [] } = incident;
  const pointNames = (items: readonly News[]) => items.flatMap(pointsOf).map(({ name }) => name);
  const onCard = pointNames(currentProblems(news));
  if (isAcknowledgedOrSnoozed(incident, at) && !isFlapping(incident)) return new Set(onCard);

  const isRecent = (time: number) => at - time < FLAP_WINDOW_MS;
  const recentEnds = news.filter((item) => item.phase === 'ends' && isRecent(endTimeMs(item) ?? changedAt));
  const justEnded = new Set(recentEnds.map((end) => end.incident));
  return new Set([
    ...onCard,
    ...pointNames(news.filter((item) => justEnded.has(item.incident) && item.phase !== 'ends')),
    ...escalations.filter((escalation) => isRecent(escalation.at)).flatMap(({ points }) => points),
  ]);
}

function endTimeMs({ endedAt, at }: News): number | undefined {
  const seconds = endedAt ?? at;
  return seconds === undefined ? undefined : toMs(seconds);
}

/** Returns those of `fresh` that are one more victim of a cause which the card has reported, and no more severe. */
function explainedByKnownCause(before: Incident, fresh: readonly News[], at: number): ReadonlySet<News> {
  const open = currentProblems(before.news);
  const isStormGoingOn = at - before.changedAt <= GROUP_WINDOW_MS && !isAcknowledgedOrSnoozed(before, at);
  const isExplained = (news: News): boolean => {
    if (followsFromFailedBackups(news, open)) return true;
    // Later news about the same thing have the same cause, of course, and are judged by what they say.
    if (!isStormGoingOn || open.some((known) => isAboutSameThing(news, known))) return false;
    return open.some((known) => hasSeverityAtLeast(known.severity, news.severity) && haveOneCause(news, known));
  };
  return new Set(fresh.filter(isExplained));
}

function isAboutSameThing(one: News, other: News): boolean {
  return one.incident === other.incident && one.guest?.vmid === other.guest?.vmid && one.node === other.node;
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
  if (!hasSeverityAtLeast(merged.severity, after.severity)) return { ...after, escalations };
  const { acknowledged: _, snoozed: __, ...unanswered } = after;
  return { ...unanswered, escalations };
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

/** Returns the newest escalation that is due and has at least this severity. */
export function lastDueEscalation(
  { escalations = [] }: Incident,
  minimum: Severity,
  now: number,
): Escalation | undefined {
  return escalations.findLast(({ at, severity }) => at <= now && hasSeverityAtLeast(severity, minimum));
}

/** A person who acknowledges or snoozes has just read the card, so a pending escalation has nothing to add. */
export function withoutPendingEscalation(incident: Incident, at: number): Incident {
  const { escalations } = incident;
  if (!escalations) return incident;
  return { ...incident, escalations: escalations.filter((escalation) => escalation.at <= at) };
}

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

/** Whether somebody has answered the alert, or another of `alerts` that had said as much before it. */
export function isAnsweredOnCard(
  incident: Incident,
  alerts: readonly Incident[],
  minimum: Severity,
  now: number,
): boolean {
  const tellers = tellersOf(lastDueEscalation(incident, minimum, now), alerts);
  return [incident, ...tellers].some((alert) =>
    isEscalationAnswered(alert, lastDueEscalation(alert, minimum, now), now),
  );
}
