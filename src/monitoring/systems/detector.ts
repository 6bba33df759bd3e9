import { type Wording, worded } from '../../core/advice.ts';
import type { Advice } from '../../core/card.ts';
import { type Detector, endsAs, type News } from '../../core/news.ts';
import type { FactsToReport } from '../../core/news-kinds.ts';
import { severityRank } from '../../core/severity.ts';
import type { SystemReport, SystemTrouble } from '../../core/systems.ts';
import { cardText, cardTextAsString } from '../../core/text/card-text.ts';
import { guestsPart } from '../../core/text/parts.ts';
import { MINUTE } from '../../core/time-units.ts';
import { listVmidsAndNames } from '../detectors/guest-names.ts';
import { type DetectedNews, stepInPlace } from '../detectors/step.ts';
import { splitGuestMarks } from './guest-marks.ts';
import type { DetectedTrouble, MonitoredSystem, SystemAssessment, SystemContext } from './system.ts';

/**
 * Turns what a system finds wrong into news: once the trouble has lasted long enough, when it changes, and when it is
 * resolved.
 */

export interface SystemMemory {
  /** What the system itself remembers. */
  readonly own: object;
  /** The troubles of the last assessment, by key. */
  readonly open: Record<string, OpenTrouble>;
  /** When it was last assessed. It is unset when an answer has come since. */
  judgedAt?: number;
  report?: SystemReport;
}

interface OpenTrouble {
  readonly since: number;
  /** A node that is away or starting explains the trouble until then. */
  excusedUntil?: number;
  /** What was last posted about it. */
  told?: PostedTrouble;
}

/** Earlier versions kept neither the next step nor the parts. */
type PostedTrouble = Pick<DetectedTrouble, 'title' | 'severity' | 'over' | 'subject' | 'parts' | 'guest' | 'kinds'> & {
  readonly next?: string;
  readonly adviceId?: string;
  readonly node?: string;
};

/** A longer wait has a reason of its own, such as a night that must pass, so `systemSeconds` does not shorten it. */
const LONGEST_SHORT_WAIT = 5 * MINUTE;

/** How long a node that is back may take to start what runs on it. */
const NODE_START_TIME = 5 * MINUTE;

export const systemMemoryName = ({ title }: MonitoredSystem): string => `system ${title}`;

export const detectorForSystem = (system: MonitoredSystem): Detector<SystemMemory> => ({
  name: systemMemoryName(system),
  initialMemory: { own: system.initialMemory, open: {} },
  seesWithoutQuorum: system.seesWithoutQuorum,
  readsEndpoint: system.readsEndpoint,
  readAnswer(memory, observation, world) {
    system.record(memory.own, observation, { at: observation.at, world });
    memory.judgedAt = undefined;
    return { memory, news: [] };
  },
  passTime: (before, at, world) =>
    stepInPlace(before, world, (memory) => {
      if (memory.judgedAt !== undefined && Math.abs(at - memory.judgedAt) < MINUTE) return [];
      memory.judgedAt = at;
      return assessSystem(system, memory, { at, world });
    }),
});

/** Whether `systems.ignore` in the config names this key or its first parts. */
export function isIgnoredInConfig(key: string, { world }: SystemContext): boolean {
  const path = `${key}/`.toLowerCase();
  return world.limits.systems.ignore.some((ignored) => path.startsWith(`${ignored}/`.toLowerCase()));
}

function assessSystem(system: MonitoredSystem, memory: SystemMemory, context: SystemContext): DetectedNews[] {
  const assessment = isIgnoredInConfig(system.system, context) ? undefined : system.assess(memory.own, context);
  const troubles = (assessment?.troubles ?? [])
    .filter(({ key }) => !isIgnoredInConfig(key, context))
    .sort((a, b) => severityRank(b.severity) - severityRank(a.severity));

  const news: DetectedNews[] = [];
  const reported: SystemTrouble[] = [];
  for (const trouble of troubles) {
    const open = trackTrouble(memory, trouble, context.at);
    reported.push(reportedFormOf(trouble, open));
    if (!isDue(trouble, open, context)) continue;
    news.push(troubleNews(system, trouble, open, context.at));
    open.told = postedFormOf(trouble);
  }

  const currentKeys = new Set(troubles.map(({ key }) => key));
  for (const [key, open] of Object.entries(memory.open)) {
    if (currentKeys.has(key)) continue;
    delete memory.open[key];
    if (open.told) news.push(endNews(system, key, open.told, open.since, assessment, context));
  }
  memory.report = assessment && buildReport(system, assessment, reported, context);
  return [...news, ...(assessment?.news ?? [])];
}

/** An end without proof of health says so, and is never shown as resolved. */
function endNews(
  system: MonitoredSystem,
  key: string,
  posted: PostedTrouble,
  since: number,
  assessment: SystemAssessment | undefined,
  context: SystemContext,
): DetectedNews {
  const { subject, node, guest, over, kinds = system.kinds } = posted;
  const isOff = isIgnoredInConfig(system.system, context) || isIgnoredInConfig(key, context);
  const isResolved = !isOff && assessment?.isHealthy(key) === true;
  const text = assessment?.ended?.[key] ?? (isResolved ? over : subject);
  return {
    kind: kinds.ok,
    severity: 'info',
    ...endsAs(isResolved),
    incident: key,
    ...withoutUndefined({ node, guest }),
    at: context.at,
    startedAt: since,
    endedAt: context.at,
    ...worded(isOff ? `${subject} is ignored in the config` : text),
    facts: { system: system.system, subject },
  };
}

const adviceFor = ({ next, commands, nodes = [] }: DetectedTrouble): Advice =>
  typeof next === 'string'
    ? { id: next.replace(/\d+/g, '').slice(0, 20), says: next, needs: nodes, shell: commands }
    : next;

/** Other words only edit the card. Whether people are notified again is decided later, and not by words. */
const isUnchanged = (posted: PostedTrouble, { title, severity, next, adviceId, parts = [] }: PostedTrouble): boolean =>
  cardTextAsString(posted.title) === cardTextAsString(title) &&
  posted.severity === severity &&
  (posted.next ?? next) === next &&
  (posted.adviceId ?? adviceId) === adviceId &&
  (posted.parts ?? parts).join() === parts.join();

function waitOf(after: number, { world }: SystemContext): number {
  if (after > LONGEST_SHORT_WAIT) return after;
  const { systemSeconds = LONGEST_SHORT_WAIT } = world.limits;
  return Math.min(after, systemSeconds);
}

function trackTrouble(memory: SystemMemory, trouble: DetectedTrouble, at: number): OpenTrouble {
  const { key, seenAt, excusedFor } = trouble;
  let open = memory.open[key] ?? { since: Math.min(trouble.since ?? seenAt, seenAt) };
  // After the clock was set back, the trouble would wait for hours.
  if (open.since > at) open = { ...open, since: at };
  if (excusedFor) open.excusedUntil = Math.min(at + NODE_START_TIME, open.since + excusedFor);
  memory.open[key] = open;
  return open;
}

/** Whether the trouble is to be posted now: it has lasted long enough, or has changed since it was posted. */
function isDue(trouble: DetectedTrouble, open: OpenTrouble, context: SystemContext): boolean {
  const { after, seenAt } = trouble;
  if (after === 'shown') return false;
  if (open.told) return !isUnchanged(open.told, postedFormOf(trouble));
  const wait = waitOf(after, context);
  const isTooYoung = seenAt - open.since < wait;
  const isExcused = wait >= LONGEST_SHORT_WAIT && seenAt < (open.excusedUntil ?? 0);
  return !isTooYoung && !isExcused;
}

/** The one node that the trouble is about, if it is about nothing else. */
function soleNodeOf({ nodes = [], isWider }: DetectedTrouble): string | undefined {
  if (nodes.length === 1 && !isWider) return nodes[0];
  return undefined;
}

function postedFormOf(trouble: DetectedTrouble): PostedTrouble {
  const { title, severity, over, subject, parts, guest, kinds } = trouble;
  const { id: adviceId, says } = adviceFor(trouble);
  const next = cardTextAsString(says);
  return { title, severity, over, subject, next, adviceId, parts, guest, kinds, node: soleNodeOf(trouble) };
}

function troubleNews(system: MonitoredSystem, trouble: DetectedTrouble, open: OpenTrouble, at: number): DetectedNews {
  const { key, severity, subject, nature, kinds = system.kinds } = trouble;
  const { shell = [] } = adviceFor(trouble);
  const { guest, parts, cause, explainedBy, offers, picture } = trouble;
  const node = soleNodeOf(trouble);
  const nodes = node === undefined && trouble.nodes?.length ? trouble.nodes : undefined;
  const guests = trouble.guests?.all.length ? trouble.guests.all.map(vmidAndName) : undefined;
  const facts: FactsToReport<'host-trouble'> = { ...trouble.facts, system: system.system, subject };
  if (nature) facts.nature = nature;
  if (shell.length > 0) facts.commands = shell.map(cardTextAsString);
  return {
    kind: kinds.bad,
    severity,
    phase: open.told ? 'goes-on' : 'opens',
    incident: key,
    ...withoutUndefined({ node, guests, nodes, guest, parts, cause, explainedBy, offers, picture }),
    at,
    startedAt: open.since,
    ...troubleWording(trouble),
    ...withoutUndefined({ offers }),
    facts,
  };
}

function troubleWording(trouble: DetectedTrouble): Wording {
  const { title, means, guests } = trouble;
  const lines = [...means];
  if (guests?.all.length)
    lines.push(cardText`${guests.says}: ${guestsPart(guests.all, listVmidsAndNames(guests.all))}`);
  return worded(title, lines, adviceFor(trouble));
}

const withoutUndefined = <T extends object>(fields: T): Partial<T> =>
  Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as Partial<T>;

const vmidAndName = ({ vmid, name }: NonNullable<News['guest']>) => (name ? { vmid, name } : { vmid });

function reportedFormOf(trouble: DetectedTrouble, { since }: OpenTrouble): SystemTrouble {
  const { key, severity, title, means, nodes, guest } = trouble;
  const guests = trouble.guests && { ...trouble.guests, all: trouble.guests.all.map(vmidAndName) };
  return { key, severity, title, means, next: adviceFor(trouble), nodes, since, guest, guests };
}

function buildReport(
  { system, title }: MonitoredSystem,
  assessment: SystemAssessment,
  troubles: SystemTrouble[],
  context: SystemContext,
): SystemReport {
  const { state, seenAt, commands, copies, advice = [] } = assessment;
  return {
    ...splitGuestMarks(assessment),
    commands,
    copies,
    state,
    seenAt,
    system,
    title,
    troubles,
    advice: advice.filter(({ key }) => !isIgnoredInConfig(key, context)),
  };
}
