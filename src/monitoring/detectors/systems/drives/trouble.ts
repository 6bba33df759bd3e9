import type { Severity } from '../../../../core/news.ts';
import { count } from '../../../../core/text/format.ts';
import { driveCause } from '../disk-mail.ts';
import type { Scene, Trouble } from '../system.ts';
import { type Drive, STEADY_DAYS } from './drive.ts';
import { type Counter, isPassed } from './smart.ts';
import { daysLeft, lifeLeft } from './wear.ts';

/** What is wrong with a drive. It has one alert, whose title is the gravest of its faults. */

interface Fault {
  readonly part: string;
  /** The marks that it has passed. The alert notifies again at each new one. */
  readonly marks?: readonly string[];
  readonly severity: Severity;
  /** In the title, before and after the name of the drive. */
  readonly word: string;
  readonly figure?: string;
  readonly says: string;
  readonly next: string;
  /** Seconds that it must last. */
  readonly after?: number;
}

/** The words of the card that smartd's mail opens, so that one drive asks for one thing. */
const REPLACE = 'check its backups, then replace it.';

const NOUNS: Readonly<Record<Counter, string>> = {
  pending: 'unreadable sector',
  reallocated: 'reallocated sector',
  uncorrectable: 'uncorrectable error',
  media: 'media error',
};

/** One mark for each power of ten that a counter has reached. */
const marksOf = (counter: Counter, errors: number): string[] =>
  [10, 100, 1000, 10_000, 100_000].filter((mark) => errors >= mark).map((mark) => `${counter} ${mark}`);

function failing({ health }: Drive): Fault | undefined {
  if (health === undefined || isPassed(health)) return undefined;
  // A SAS drive warns so of heat, or of a self-test that failed.
  const isWarning = /^WARNING/i.test(health);
  return {
    part: 'health',
    severity: isWarning ? 'error' : 'critical',
    word: isWarning ? 'WARNS' : 'FAILING',
    says: `Its SMART health is ${health}${isWarning ? '.' : ': it may stop at any time.'}`,
    next: REPLACE,
  };
}

function unreadable({ counters: { pending = 0 } = {} }: Drive): Fault | undefined {
  if (pending === 0) return undefined;
  const figure = count(pending, NOUNS.pending);
  const says = `It has ${figure} (pending), and may fail soon.`;
  return {
    part: 'pending',
    marks: marksOf('pending', pending),
    severity: 'error',
    word: 'ERRORS',
    figure,
    says,
    next: REPLACE,
  };
}

/** From so many new errors on, one reading is enough to advise a new drive. */
const MANY = 10;

function growing({ device, counters = {}, growth }: Drive): Fault | undefined {
  if (!growth) return undefined;
  const grown = (Object.entries(growth.from) as [Counter, number][]).map(([counter, from]) => {
    const now = counters[counter] ?? from;
    return { more: now - from, figure: count(now, NOUNS[counter]), from, marks: marksOf(counter, now) };
  });
  const isDying = growth.times > 1 || grown.some(({ more }) => more >= MANY);
  return {
    part: 'errors',
    marks: grown.flatMap(({ marks }) => marks),
    severity: isDying ? 'error' : 'warning',
    word: 'errors GROW',
    figure: grown[0]?.figure,
    says: `It counts ${grown.map(({ figure, from }) => `${figure} (before: ${from})`).join(', ')}.`,
    next: isDying ? REPLACE : `test it with smartctl -t long ${device}, and have a new one ready.`,
  };
}

/** Percent of life from which on a worn drive is urgent. */
const NEARLY_NONE = 3;
/** A new drive that counts the other way stands as low as this. A second reading may show it rise. */
const LOOKS_NEW = 5;
const SECOND_READING = 1800;
/** Days of life left below which they are told in weeks, and in days. */
const WEEKS = 90;
const DAYS = 14;

function worn({ device, wear, readAt = 0 }: Drive, { world }: Scene): Fault | undefined {
  if (!wear) return undefined;
  const life = lifeLeft(wear);
  const isLow = life <= world.limits.driveWorn;
  if (!isLow && !wear.isFast) return undefined;
  const common = { part: isLow ? 'wear' : 'pace', figure: `${life} % of its life left` };
  if (!wear.counts)
    return {
      ...common,
      severity: 'warning',
      word: 'WORN',
      says: 'A worn SSD may fail or stop taking writes. This value was not yet seen to fall, and some models count it the other way.',
      next: `confirm it with smartctl -A ${device}, and order a new drive.`,
      after: life <= LOOKS_NEW ? SECOND_READING : 0,
    };
  const days = daysLeft(wear, readAt);
  const pace = days === undefined || life === 0 ? '' : ` At this pace it is used up in ${roughly(days)}.`;
  const isUrgent = life <= NEARLY_NONE;
  return {
    ...common,
    marks: [WEEKS, DAYS].filter((mark) => days !== undefined && days < mark).map((mark) => `${mark} days left`),
    severity: isUrgent ? 'error' : 'warning',
    word: isLow ? 'WORN' : 'wears FAST',
    says: `A worn SSD may fail or stop taking writes.${pace}`,
    next: isUrgent ? REPLACE : `order a new drive${isLow ? '' : ', and find out what writes so much'}.`,
  };
}

function roughly(days: number): string {
  if (days < DAYS) return `about ${count(Math.max(Math.round(days), 1), 'day')}`;
  return days < WEEKS ? `about ${Math.round(days / 7)} weeks` : `about ${Math.round(days / 30)} months`;
}

export const driveKey = (node: string, { id }: Pick<Drive, 'id'>): string => `storage/drives/${node}/${id}`;

export const subjectOf = (node: string, { serial, device }: Drive): string => `drive ${serial ?? device} on ${node}`;

const GRAVEST_FIRST: readonly Severity[] = ['critical', 'error', 'warning'];

export function troubleOf(node: string, drive: Drive, scene: Scene): Trouble | undefined {
  const faults = [failing(drive), unreadable(drive), growing(drive), worn(drive, scene)]
    .filter((fault) => fault !== undefined)
    .sort((a, b) => GRAVEST_FIRST.indexOf(a.severity) - GRAVEST_FIRST.indexOf(b.severity));
  const [gravest, ...others] = faults;
  if (!gravest) return undefined;
  const { device, serial, model, readAt = drive.listedAt } = drive;
  const { severity, word, figure, says, next } = gravest;
  const label = [model?.replaceAll('_', ' '), serial ? `serial ${serial}` : 'serial number unknown'];
  const also = others.map((one) => (/^(wear|pace)$/.test(one.part) ? `It reports ${one.figure ?? 'wear'}.` : one.says));
  return {
    key: driveKey(node, drive),
    severity,
    title: `Drive ${word} on ${node}: ${device}${figure ? `, ${figure}` : ''}`,
    means: [says, ...also, `Drive: ${label.filter(Boolean).join(', ')}.`],
    next,
    nodes: [node],
    parts: faults.flatMap(({ part, marks = [] }) => [part, ...marks]),
    cause: driveCause(node, serial ?? device),
    seenAt: readAt,
    after: gravest.after ?? 0,
    subject: subjectOf(node, drive),
    over: `Drive ${serial ?? device} on ${node} ${wellAgain(gravest)}`,
    facts: { disk: device, ...(serial && { serial }), ...(model && { model }) },
  };
}

function wellAgain({ part }: Fault): string {
  if (part === 'health') return 'passes its SMART check again';
  if (part === 'pending') return 'has no unreadable sectors any more';
  if (part === 'errors') return `has had no new errors for ${STEADY_DAYS} days`;
  return part === 'pace' ? 'wears slowly again' : 'has more life left than it seemed';
}
