import { type DetectedNews, endFields, type endsAs, type News, type NewsKind } from '../../core/alerts/news.ts';
import { MINUTE } from '../../core/basics/time-units.ts';

/**
 * Turns what a system or a condition finds wrong into news: once the trouble has lasted long enough, when it changes,
 * and when it ends. `T` is what is remembered of a posted trouble.
 */

type NewsBody = Omit<DetectedNews, 'incident' | 'phase' | 'unseen' | 'kind' | 'severity'> & {
  readonly kind?: NewsKind;
};

export interface TroubleTiming {
  /** When it began, if that is known. By default it is when it was first seen. */
  readonly since?: number;
  /**
   * The time of the answer that shows it. The wait is counted up to this, so an old answer alone never raises an alert.
   */
  readonly seenAt: number;
  /**
   * How long it must last before it is posted. With `shown` it only appears in the report, since another alert covers
   * it or its cause.
   */
  readonly after: number | 'shown';
  /** A node that is away explains it, so it waits up to this long in all for that node to come back and start. */
  readonly excusedFor?: number;
}

export interface Trouble<T> extends NewsBody, Partial<TroubleTiming>, Pick<News, 'severity'> {
  readonly key: string;
  readonly told: T;
}

export type TroubleEnd = NewsBody & ReturnType<typeof endsAs>;

export interface Assessment<T> {
  readonly troubles: readonly Trouble<T>[];
  readonly notes?: readonly DetectedNews[];
  /** Says how a posted trouble that is not among `troubles` has ended. While that is unknown, its alert stays open. */
  endOf(told: T, open: { readonly key: string; readonly since: number }): TroubleEnd | undefined;
  /** The answer says nothing of this key, so a wait that has begun goes on. */
  isUnknown?(key: string): boolean;
}

export interface TrackingRules<T> {
  /** The kinds of news that open and end its alerts. */
  readonly kinds: { readonly bad: NewsKind; readonly ok: NewsKind };
  /** A trouble is posted again when one of these changes. One that an earlier release did not store has not. */
  readonly postsAgainOn: readonly (keyof T)[];
  /** Its news have no `startedAt` and `endedAt`, since the time of a poll says little about them. */
  readonly hasNoDuration?: true;
}

/** By key. A node that is away or starting explains a trouble until `excusedUntil`. */
export type OpenTroubles<T> = Record<string, { since: number; excusedUntil?: number; told?: T }>;

/** How long a node that is back may take to start what runs on it. A trouble with a shorter wait is too urgent for that. */
export const NODE_START_TIME = 5 * MINUTE;

export function trackTroubles<T extends object>(
  rules: TrackingRules<T>,
  allOpen: OpenTroubles<T>,
  assessment: Assessment<T>,
  at: number,
): DetectedNews[] {
  const current = assessment.troubles.flatMap((trouble) => followTrouble(rules, allOpen, trouble, at) ?? []);
  const ends = endTroubles(rules, allOpen, assessment, at);
  return [...(assessment.notes ?? []), ...current, ...ends];
}

/** Returns news if the trouble has just lasted long enough, or has changed since it was posted. */
function followTrouble<T extends object>(
  { kinds, postsAgainOn, hasNoDuration }: TrackingRules<T>,
  allOpen: OpenTroubles<T>,
  trouble: Trouble<T>,
  at: number,
): DetectedNews | undefined {
  const { key, told, seenAt = at, since = seenAt, after = 0, excusedFor, ...body } = trouble;
  allOpen[key] ??= { since: Math.min(since, seenAt) };
  const open = allOpen[key];
  // After the clock was set back, the trouble would wait for hours.
  open.since = Math.min(open.since, at);
  if (excusedFor) open.excusedUntil = Math.min(at + NODE_START_TIME, open.since + excusedFor);
  if (after === 'shown') return undefined;
  if (!open.told && !hasLasted(open, after, seenAt)) return undefined;

  const before = open.told && { ...told, ...open.told };
  const isUnchanged = before && postsAgainOn.every((field) => isSame(before[field] ?? told[field], told[field]));
  open.told = isUnchanged ? before : told;
  if (isUnchanged) return undefined;
  const startedAt = hasNoDuration ? undefined : open.since;
  return { kind: kinds.bad, phase: before ? 'goes-on' : 'opens', incident: key, at, startedAt, ...body };
}

function hasLasted({ since, excusedUntil = 0 }: OpenTroubles<unknown>[string], wait: number, seenAt: number): boolean {
  const isExcused = wait >= NODE_START_TIME && seenAt < excusedUntil;
  return !isExcused && seenAt - since >= wait;
}

/** Forgets the troubles that are over, and returns the ends of those that were posted. */
function endTroubles<T extends object>(
  { kinds, hasNoDuration }: TrackingRules<T>,
  allOpen: OpenTroubles<T>,
  assessment: Assessment<T>,
  at: number,
): DetectedNews[] {
  const ends: DetectedNews[] = [];
  const currentKeys = new Set(assessment.troubles.map(({ key }) => key));
  for (const [key, { since, told }] of Object.entries(allOpen)) {
    if (currentKeys.has(key) || assessment.isUnknown?.(key)) continue;
    const end = told && assessment.endOf(told, { key, since });
    if (end) ends.push({ ...endFields(kinds.ok, key, at, hasNoDuration ? undefined : since), ...end });
    if (end || !told) delete allOpen[key];
  }
  return ends;
}

const isSame = (one: unknown, other: unknown): boolean => JSON.stringify(one) === JSON.stringify(other);
