import type { Escalation, Incident } from '../core/incident.ts';
import type { News, NewsKind, Severity } from '../core/news.ts';
import { SEVERITIES, weight } from '../core/severity.ts';
import { DAY, HOUR, MINUTE, toMs } from '../core/time-units.ts';
import { followsFromFailures, haveOneCause } from './causes.ts';
import { headline } from './ending.ts';
import { FLAPPING, GROUPED, isFlapping, openMembers } from './group.ts';
import { atLeast, badGuests } from './kinds.ts';
import { replicasAtRisk } from './lost-changes.ts';
import { isOfSystem } from './system-groups.ts';

/**
 * An edit tells nobody. This file decides, for every kind of news, when a change of an open alert must notify again:
 * something is new, is worse, or asks for another step. Times are epoch milliseconds.
 */

/** The pause between two escalations of one alert doubles up to these, so that a storm does not become a flood. */
const LONGEST_PAUSE = toMs(HOUR);
const LONGEST_CRITICAL_PAUSE = toMs(MINUTE);
/** So many of a day are told without a pause. */
const AT_ONCE = 2;
const SAME_MOMENT = 15_000;
const KEPT = 10;
const MOST_POINTS = 200;

/** These are the course that a trouble takes. They notify only where they make it worse or ask for something. */
const COURSE: ReadonlySet<NewsKind> = new Set([
  'ha-failover',
  'ha-failback',
  'node-fencing-started',
  'node-fenced',
  'replication-followup-of-failover',
  'replication-direction-switched',
]);

/** The parts of these kinds are levels that one thing passes, such as 95 % and 98 %. */
const HAS_LEVELS = /^(disk|storage|drive)-/;

/** What an alert had not told before. */
export type Change = Pick<Escalation, 'why' | 'severity' | 'title' | 'members' | 'points'>;

/** One thing that a news tells. */
interface Point {
  readonly why: Escalation['why'];
  /** It is the same whenever the same is told. */
  readonly name: string;
  readonly news: News;
}

/** It is undefined where an edit of the card is enough. */
export function changeOf(before: Incident, now: Incident, at: number): Change | undefined {
  if (now.state !== 'open') return undefined;
  const told = toldBy(before, at);
  const untold = standing(now.news)
    .filter((news) => atLeast(news.severity, 'warning'))
    .flatMap(pointsOf)
    .filter((point) => !told.has(point.name) && !isStepBack(point, before));
  const explained = explainedBy(before, [...new Set(untold.map(({ news }) => news))], at);
  const points = untold.filter((point) => isKeepOff(point) || !explained.has(point.news));
  const last = points.at(-1);
  if (!last || isAfterthought(points, before, at)) return undefined;
  return {
    why: mainReason(points, before),
    severity: points.map(({ news }) => news.severity).reduce(graver),
    title: headline(last.news),
    members: [...new Set(points.map(({ news }) => news.incident))],
    points: points.slice(0, MOST_POINTS).map(({ name }) => name),
  };
}

/** That a node must stay off matters more than all that came with it, and no storm explains it away. */
const KEEP_OFF = 'keep off';
const isKeepOff = ({ name }: Point): boolean => name.endsWith(KEEP_OFF);

/** A drive or a disk that has got better asks for less, which is no reason to notify. */
function isStepBack({ why, news }: Point, before: Incident): boolean {
  if (why !== 'asks' || !HAS_LEVELS.test(news.kind)) return false;
  const last = openMembers(before).find(({ incident }) => incident === news.incident);
  return last !== undefined && weight(news.severity) < weight(last.severity);
}

const graver = (one: Severity, other: Severity): Severity => (weight(other) > weight(one) ? other : one);

/** The log that names the cause is read a moment after the failure. Whoever opens the notification sees both. */
function isAfterthought(points: readonly Point[], before: Incident, at: number): boolean {
  const isBetterAdvice = (point: Point) =>
    point.why === 'asks' && point.news.severity !== 'critical' && !isKeepOff(point);
  return at - before.openedAt < SAME_MOMENT && !isPutAside(before, at) && points.every(isBetterAdvice);
}

function mainReason(points: readonly Point[], before: Incident): Escalation['why'] {
  const known = new Set(openMembers(before).map(({ incident }) => incident));
  const ofKnown = points.filter(({ news }) => known.has(news.incident));
  if (points.some(isKeepOff)) return 'asks';
  if (ofKnown.some(({ why }) => why === 'worse')) return 'worse';
  return points.some(({ why }) => why === 'new') ? 'new' : 'asks';
}

/** Of each open member, the newest news of each kind, guest, node and job since it last ended. A system says all in each. */
function standing(all: readonly News[]): News[] {
  const byMember = new Map<string, Map<string, News>>();
  for (const news of all) {
    const { incident, phase, kind, guest, node, jobId } = news;
    if (phase === 'ends') byMember.delete(incident);
    if (phase === 'ends' || phase === 'note') continue;
    const own = byMember.get(incident) ?? new Map<string, News>();
    byMember.set(incident, own.set(isOfSystem(news) ? kind : [kind, guest?.vmid, node, jobId].join(), news));
  }
  return [...byMember.values()].flatMap((own) => [...own.values()]);
}

/** An alert keeps the gravest severity that it has had. This says whether it is critical still. */
export const isCriticalNow = ({ news }: Incident): boolean =>
  standing(news).some(({ severity }) => severity === 'critical');

function pointsOf(news: News): Point[] {
  const point = (why: Point['why'], name: string): Point => ({ why, name: `${news.incident} ${why} ${name}`, news });
  const severities = SEVERITIES.filter((severity) => atLeast(news.severity, severity));
  return [
    ...severities.map((severity) => point('worse', severity)),
    ...thingsOf(news).map((thing) => point('new', thing)),
    ...(news.parts ?? []).map((part) => point(HAS_LEVELS.test(news.kind) ? 'worse' : 'new', part)),
    ...stepsOf(news).map((step) => point('asks', step)),
  ];
}

/** Guests that merely suffer from a pool or a node are not troubles of their own. */
function thingsOf(news: News): string[] {
  const { kind, guest } = news;
  if (COURSE.has(kind)) return [];
  const isOfGuests = guest !== undefined || /^(backup|guest)-/.test(kind);
  const guests = isOfGuests ? badGuests(news).map(({ vmid }) => `${kind} ${vmid}`) : [];
  return [kind, ...guests];
}

/** A step is known by its first words, without those that hold numbers: lists of jobs and guests grow and shrink. */
function stepsOf(news: News): string[] {
  const steps = news.text
    .split('\n')
    .filter((line) => /^Next: (?!wait\b|nothing\b)/.test(line))
    .map((line) => (/^Next: keep \S+ OFF/.test(line) ? KEEP_OFF : firstWords(line.slice('Next: '.length))));
  return replicasAtRisk({ news: [news] }).length > 0 ? [...steps, KEEP_OFF] : steps;
}

function firstWords(step: string): string {
  const words = step.toLowerCase().split(/[\s,.:;]+/);
  return words
    .filter((word) => /^\D+$/.test(word))
    .slice(0, 5)
    .join(' ');
}

/** Whether somebody has said that they know: that covers what stood on the card then, and nothing else. */
const isPutAside = ({ acknowledged, snoozed }: Incident, at: number): boolean =>
  acknowledged !== undefined || (snoozed !== undefined && snoozed.until > at);

/** What was told within the last half hour is no news when it comes back, so that flapping stays quiet. */
function toldBy(incident: Incident, at: number): ReadonlySet<string> {
  const { news, changedAt, escalations = [] } = incident;
  const namesIn = (some: readonly News[]) => some.flatMap(pointsOf).map(({ name }) => name);
  const onCard = namesIn(standing(news));
  if (isPutAside(incident, at) && !isFlapping(incident)) return new Set(onCard);
  const isRecent = (time: number) => at - time < FLAPPING;
  const ends = news.filter(({ phase }) => phase === 'ends');
  const justEnded = new Set(ends.filter((end) => isRecent(timeOf(end) ?? changedAt)).map((end) => end.incident));
  return new Set([
    ...onCard,
    ...namesIn(news.filter((one) => justEnded.has(one.incident) && one.phase !== 'ends')),
    ...escalations.filter((one) => isRecent(one.at)).flatMap(({ points }) => points),
  ]);
}

function timeOf({ endedAt, at }: News): number | undefined {
  const seconds = endedAt ?? at;
  return seconds === undefined ? undefined : seconds * 1000;
}

/** Those of `fresh` that are one more victim of a cause which the card has told of, and no graver than it. */
function explainedBy(before: Incident, fresh: readonly News[], at: number): ReadonlySet<News> {
  const open = standing(before.news);
  const isStormy = at - before.changedAt <= GROUPED && !isPutAside(before, at);
  const isOfStorm = (news: News, other: News) =>
    isAnotherThing(news, other) && atLeast(other.severity, news.severity) && haveOneCause(news, other);
  const isExplained = (news: News) =>
    followsFromFailures(news, open) ||
    (isStormy && !open.some((other) => !isAnotherThing(news, other)) && open.some((other) => isOfStorm(news, other)));
  return new Set(fresh.filter(isExplained));
}

/** A later word about the same thing has the same cause, of course, and is judged by what it says. */
function isAnotherThing(one: News, other: News): boolean {
  return one.incident !== other.incident || one.guest?.vmid !== other.guest?.vmid || one.node !== other.node;
}

/** The incident with that change among its escalations. `places` are those where its card stands already. */
export function escalated(
  before: Incident,
  now: Incident,
  change: Change,
  places: readonly string[],
  at: number,
): Incident {
  const all = now.escalations ?? [];
  const done = all.filter((one) => one.at <= at);
  const waiting = all.find((one) => one.at > at);
  const joined = waiting ? together(waiting, change) : change;
  const isUrgent = isPutAside(before, at) || weight(change.severity) > weight(before.severity);
  const escalation: Escalation = {
    ...joined,
    number: (done.at(-1)?.number ?? 0) + 1,
    at: isUrgent ? at : Math.max(at, endOfPause(done, joined.severity, at)),
    places,
    reminders: now.reminders,
  };
  const escalations = [...done, escalation].slice(-KEPT);
  // A warning beside a critical trouble that somebody has taken up must not wake them for that one again.
  if (!atLeast(joined.severity, now.severity)) return { ...now, escalations };
  const { acknowledged: _, snoozed: __, ...unanswered } = now;
  return { ...unanswered, escalations };
}

const together = (waiting: Change, change: Change): Change => ({
  why: waiting.why,
  title: waiting.title,
  severity: graver(waiting.severity, change.severity),
  members: [...new Set([...waiting.members, ...change.members])],
  points: [...waiting.points, ...change.points].slice(0, MOST_POINTS),
});

function endOfPause(done: readonly Escalation[], severity: Severity, at: number): number {
  const today = done.filter((one) => at - one.at < toMs(DAY));
  const last = today.at(-1);
  if (!last || today.length < AT_ONCE) return at;
  const longest = severity === 'critical' ? LONGEST_CRITICAL_PAUSE : LONGEST_PAUSE;
  return last.at + Math.min(toMs(MINUTE) * 2 ** (today.length - AT_ONCE), longest);
}

/** The newest escalation whose time has come, and that is at least so grave. */
export function lastEscalation({ escalations = [] }: Incident, least: Severity, now: number): Escalation | undefined {
  return escalations.findLast(({ at, severity }) => at <= now && atLeast(severity, least));
}

/** Whoever acknowledges or snoozes has just read the card, so what waits to be told is told. */
export function withoutWaiting(incident: Incident, at: number): Incident {
  const { escalations } = incident;
  return escalations ? { ...incident, escalations: escalations.filter((one) => one.at <= at) } : incident;
}

/** Whether somebody acknowledged or snoozed the alert when that change was on its card already. */
export function isAnswered(
  { acknowledged, snoozed }: Incident,
  escalation: Escalation | undefined,
  now: number,
): boolean {
  const since = escalation?.at ?? 0;
  const isSnoozed = snoozed !== undefined && snoozed.until > now && snoozed.at >= since;
  return isSnoozed || (acknowledged !== undefined && acknowledged.at >= since);
}
