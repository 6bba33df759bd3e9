import { alertSince, type Incident, type Mute } from '../../core/alerts/incident.ts';
import { hasMember } from '../../core/alerts/members.ts';
import type { News, Severity } from '../../core/alerts/news.ts';
import { isKind, kindHasTrait } from '../../core/alerts/news-kinds.ts';
import { HOUR, MINUTE, toMs } from '../../core/basics/time-units.ts';
import { followsFromFailedBackups, haveOneCause } from '../grouping/causes.ts';
import { FLAP_WINDOW_MS, GROUP_WINDOW_MS } from '../grouping/grouping.ts';
import { currentPoints, currentProblems, isKeepOff, namesOf, type Point, pointsOf } from '../grouping/points.ts';
import { hasSeverityAtLeast, isFailedBackup } from '../kinds.ts';

/**
 * A problem stays quiet only while what was posted in its place is still open, or while it has not clearly outlasted its
 * earlier episodes. Then it notifies once, as itself. Times are epoch milliseconds.
 */

/** Things that recover together are seen to do so some polls apart. */
export const RECOVERY_MS = toMs(5 * MINUTE);
const SHORT_EPISODE_MS = toMs(15 * MINUTE);
const LONGEST_WAIT_MS = toMs(2 * HOUR);
/** So many episodes are posted of what returns within minutes, and of a link that drops every few hours. */
const POSTED_FLAPS = 3;
const POSTED_DROPS = 2;
const DROP_WINDOW_MS = toMs(8 * HOUR);

/** Returns when a problem has clearly outlasted episodes of these lengths. */
function outlastedAt(since: number, lengths: readonly number[], severity: Severity): number {
  const limitMs = severity === 'critical' ? SHORT_EPISODE_MS : LONGEST_WAIT_MS;
  return since + Math.min(limitMs, Math.max(RECOVERY_MS, 2 * Math.max(...lengths)));
}

/** Returns the points whose mute has expired, and the mutes that go on. `onCard` come from a shared card. */
export function reviewMutes(incident: Incident, onCard: readonly Mute[], at: number) {
  const { muted = [], state } = incident;
  const points = state === 'open' && muted.length + onCard.length > 0 ? currentPoints(incident) : [];
  const open = new Set(namesOf(points));
  const mutes = muted
    .filter((mute) => mute.points.some((name) => open.has(name)))
    .map((mute) => (mute.by === undefined || open.has(mute.by) ? mute : { until: at + RECOVERY_MS, ...mute }));
  const expired = [...mutes, ...onCard].filter(({ until }) => until !== undefined && until <= at);
  const names = new Set(expired.flatMap((mute) => mute.points));
  const due = points.filter(({ name }) => names.has(name));
  return withoutMutesOf(due, mutes);
}

/** A message shows all of its problem, so nothing of that has to follow. */
function withoutMutesOf(due: readonly Point[], mutes: readonly Mute[]) {
  const shown = new Set(namesOf(due.flatMap(({ news }) => pointsOf(news))));
  return { due, muted: mutes.filter(({ points }) => !points.some((name) => shown.has(name))) };
}

/** Either covers what stood on the card at that time, and nothing else. */
export const isAcknowledgedOrSnoozed = ({ acknowledged, snoozed }: Incident, at: number): boolean =>
  acknowledged !== undefined || (snoozed !== undefined && snoozed.until > at);

/** Sorts the new points of an open alert into those that notify now and those that people are taken to know of. */
export function findMutes(before: Incident, fresh: readonly Point[], at: number) {
  const isAnswered = isAcknowledgedOrSnoozed(before, at);
  const isStormGoingOn = !isAnswered && at - before.changedAt <= GROUP_WINDOW_MS;
  const open = currentProblems(before.news);
  const recent = new Set(isAnswered ? [] : pointsSince(before, at - FLAP_WINDOW_MS));
  const mutes = [...(before.muted ?? [])];
  const due: Point[] = [];
  for (const [news, ofNews] of Map.groupBy(fresh, (point) => point.news)) {
    const unreported = ofNews.filter(({ name }) => !recent.has(name));
    const cause = unreported.some(isKeepOff) ? undefined : findCause(news, open, isStormGoingOn);
    const points = namesOf(ofNews);
    if (cause) mutes.push({ reason: 'same-cause', points, by: severityPointOf(cause, news.severity) });
    else if (unreported.length > 0) due.push(...unreported);
    else mutes.push({ reason: 'recurring', points, until: outlastedAt(at, episodesOf(news, before), news.severity) });
  }
  return withoutMutesOf(due, mutes);
}

/**
 * An acknowledgement or a snooze covers a part that has come back to a posted problem. A whole problem that has come
 * back was never posted, so it is covered only while a posted one with the same cause lasts.
 */
export function mutesAfterAnswer({ muted, news }: Incident): readonly Mute[] | undefined {
  if (!muted) return undefined;
  // Every problem has the lowest severity among its points, so that point is muted only with the whole problem.
  const hidesAllOf = ({ points }: Mute, problem: News) => points.includes(severityPointOf(problem, 'info'));
  const open = currentProblems(news);
  const posted = open.filter((problem) => !muted.some((mute) => hidesAllOf(mute, problem)));
  return muted.flatMap((mute): Mute[] => {
    if (mute.reason !== 'recurring') return [mute];
    const returned = open.find((problem) => hidesAllOf(mute, problem));
    if (!returned) return [];
    const cause = findCause(returned, posted, true);
    if (!cause) return [mute];
    return [{ reason: 'same-cause', points: mute.points, by: severityPointOf(cause, returned.severity) }];
  });
}

/** A cause that has become milder than its victim no longer speaks for it. */
const severityPointOf = ({ incident, severity }: News, atMost: Severity): string =>
  `${incident} worse ${hasSeverityAtLeast(severity, atMost) ? atMost : severity}`;

/** Returns the open problem of whose cause this is one more victim. */
function findCause(news: News, open: readonly News[], isStormGoingOn: boolean): News | undefined {
  if (followsFromFailedBackups(news, open))
    return open.find((run) => followsFromFailedBackups(news, [run])) ?? open.find(({ kind }) => isFailedBackup(kind));
  // Later news about the same thing have the same cause, of course, and are judged by what they say.
  const isSameThing = ({ incident, guest, node }: News) =>
    incident === news.incident && guest?.vmid === news.guest?.vmid && node === news.node;
  if (!isStormGoingOn || open.some(isSameThing)) return undefined;
  return open.find((known) => hasSeverityAtLeast(known.severity, news.severity) && haveOneCause(news, known));
}

export function endTimeOf({ endedAt, at }: News, { changedAt }: Incident): number {
  const seconds = endedAt ?? at;
  return seconds === undefined ? changedAt : toMs(seconds);
}

/** Names the points of the members that have ended, and of the escalations, since that time. */
function pointsSince(incident: Incident, since: number): string[] {
  const { news, escalations = [] } = incident;
  const ends = news.filter((item) => item.phase === 'ends' && endTimeOf(item, incident) > since);
  const ended = new Set(ends.map((end) => end.incident));
  return [
    ...namesOf(news.filter((item) => ended.has(item.incident) && item.phase !== 'ends').flatMap(pointsOf)),
    ...escalations.filter(({ at }) => at > since).flatMap(({ points }) => points),
  ];
}

/** Only a whole member leaves its times behind, so a part of one is taken to have had short episodes. */
function episodesOf(member: News, { news }: Incident): number[] {
  const lengths = news.flatMap(({ incident, phase, startedAt, endedAt }) =>
    incident === member.incident && phase === 'ends' && startedAt && endedAt ? toMs(endedAt - startedAt) : [],
  );
  return lengths.length > 0 ? lengths : [SHORT_EPISODE_MS];
}

/** A node, a guest or a disk that fails every few hours is not among these: each time is worth a message. */
export const isAboutLinks = ({ news }: Incident): boolean =>
  news.every(
    ({ kind, phase }) =>
      phase === 'ends' || isKind(kind, 'cluster-blind', 'link-down', 'network-trouble', 'vpn-trouble', 'qdevice-lost'),
  );

/** Whether its next episode is held back even if that is critical. */
export const isFlapping = ({ flaps }: Incident): boolean => flaps + 1 >= POSTED_FLAPS;

const endOf = ({ resolvedAt, changedAt }: Incident): number => resolvedAt ?? changedAt;
const lengthOf = (alert: Incident): number => endOf(alert) - alertSince(alert);

/**
 * A problem that keeps coming back is posted three times, and then once a day unless it gets worse or lasts much longer.
 * `incident` is not posted yet, and `resolved` are the alerts of a day, newest first.
 */
export function withRepeats(incident: Incident, resolved: readonly Incident[]): Incident {
  const { key, news, openedAt, severity } = incident;
  const earlier = resolved.filter((other) => hasMember(other, key));
  const [last] = earlier;
  if (!last) return incident;
  const calmMs = openedAt - endOf(last);
  const flaps = calmMs <= FLAP_WINDOW_MS * (isFlapping(last) ? 2 : 1) ? last.flaps + 1 : 0;
  const mayDrop = isAboutLinks(incident) && calmMs <= DROP_WINDOW_MS;
  const drops = earlier.filter((other) => mayDrop && lengthOf(other) <= SHORT_EPISODE_MS);
  if (drops.length === 0 && flaps + 1 < POSTED_FLAPS) return { ...incident, flaps, repeats: undefined };

  const posted = (flaps >= POSTED_FLAPS ? earlier : drops).filter(({ heldFor }) => !heldFor);
  const known = new Set(posted.flatMap((other) => pointsSince(other, 0)));
  // Each failover moves guests and may lose data, however often its node has failed before.
  const isUsual =
    (flaps >= POSTED_FLAPS || (posted.length >= POSTED_DROPS && severity !== 'critical')) &&
    currentPoints(incident).every((point) => known.has(point.name) && !isKeepOff(point)) &&
    !news.some(({ kind }) => kindHasTrait(kind, 'failover'));
  const lengths = posted.slice(0, POSTED_FLAPS).map((other) => endOf(other) - other.openedAt);
  const usualUntil = isUsual ? outlastedAt(openedAt, lengths, severity) : undefined;
  const repeatOf = incident.repeatOf ?? (isUsual ? posted[0]?.id : undefined);
  return { ...incident, flaps, repeatOf, repeats: { count: earlier.length + 1, usualUntil } };
}

export const returnedProblem = ({ news, returned }: Incident): News | undefined =>
  returned && news.find(({ incident }) => returned.includes(incident));

/** Returns the reason not to post an episode. One that has ended unposted keeps its reason. */
export function recurringReason({ repeats, state, heldFor }: Incident, now: number): string | undefined {
  const isUsual = state === 'open' ? now < (repeats?.usualUntil ?? now) : heldFor === 'recurring';
  return repeats && isUsual ? `comes and goes: ${repeats.count} times within a day` : undefined;
}
