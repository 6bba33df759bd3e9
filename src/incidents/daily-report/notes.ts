import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { News } from '../../core/alerts/news.ts';
import type { ObservedGuestChange } from '../../core/alerts/news-facts.ts';
import { kindHasTrait } from '../../core/alerts/news-kinds.ts';
import { keyShape } from '../../core/basics/key-shape.ts';
import { canonicalJson } from '../../core/plans/plan.ts';
import { cardTextAsString } from '../../core/text/card-text.ts';
import { listFirstNames } from '../../core/text/format.ts';
import { withGuestChange } from './guest-changes.ts';

/** The notes hold what has happened since the last daily report. They are stored as JSON. */
export const dailyNotesSchema = z.strictObject({
  /** The notes begin at this time, in epoch milliseconds. */
  since: z.number(),
  /** This counts the news of each kind. */
  counts: z.record(z.string(), z.number()),
  /** These guests have had a successful backup. */
  backedUp: z.array(z.number()),
  /** The titles of news that are more than a count. The key is their subject, so later news replace earlier ones. */
  lines: z.record(z.string(), z.string()),
  /** The newest line about updates is kept for each node or cluster, until the weekly report. */
  updates: z.record(z.string(), z.string()),
  /** The key is the text of a backup warning, and the value lists the guests or nodes that had it. */
  warnings: z.record(z.string(), z.array(z.string())).optional(),
  /** What others have created or destroyed. Guests that came and went are only counted. */
  guestChanges: z.array(z.custom<ObservedGuestChange>()).optional(),
  shortLived: z.number().optional(),
  /** Hashes of the newest news, so that one which arrives twice counts once. */
  seen: z.array(z.string()),
});
export type DailyNotes = z.infer<typeof dailyNotesSchema>;

export const emptyDailyNotes = (since: number): DailyNotes => ({
  since,
  counts: {},
  backedUp: [],
  lines: {},
  updates: {},
  seen: [],
});

const MAX_LINES = 12;
const MAX_HASHES = 300;
const MAX_WARNING_LENGTH = 240;
const MAX_WARNINGS_KEPT = 50;
const MAX_WARNINGS_SHOWN = 5;

export function addToDailyNotes(
  before: DailyNotes,
  news: readonly News[],
  leavesOut?: (change: News) => boolean,
): DailyNotes {
  let notes = before;
  for (const item of news) {
    const hash = createHash('sha256').update(canonicalJson(item)).digest('base64').slice(0, 12);
    if (notes.seen.includes(hash)) continue;
    const change = item.facts?.change;
    const added = change ? withGuestChange(notes, change, leavesOut?.(item) ?? false) : addNote(notes, item);
    notes = { ...added, seen: [...notes.seen, hash].slice(-MAX_HASHES) };
  }
  return notes;
}

/** Cuts a long warning after a whole word. */
function shortenWarning(text: string): string {
  if (text.length <= MAX_WARNING_LENGTH) return text;
  return `${text.slice(0, MAX_WARNING_LENGTH).replace(/\s+\S*$/, '')} …`;
}

function reportLine({ kind, ...news }: News): string {
  const [title = '', firstWarning] = [news.title, ...news.lines].map(cardTextAsString);
  // That there are warnings says little without the first of them.
  if (kind === 'backup-succeeded-with-warnings' && firstWarning) return `${title}: ${shortenWarning(firstWarning)}`;
  if (kind === 'replication-failed' && news.facts?.reason) return `${title}: ${shortenWarning(news.facts.reason)}`;
  return title;
}

function addNote(notes: DailyNotes, news: News): DailyNotes {
  if (news.kind === 'updates-available') return { ...notes, updates: withUpdate(notes.updates, news) };
  return {
    ...notes,
    counts: { ...notes.counts, [news.kind]: (notes.counts[news.kind] ?? 0) + 1 },
    backedUp: [...new Set([...notes.backedUp, ...backedUpVmids(news)])],
    warnings: withWarnings(notes.warnings ?? {}, news),
    lines: withLine(notes.lines, news),
  };
}

function withUpdate(updates: DailyNotes['updates'], news: News): DailyNotes['updates'] {
  const key = news.node ?? news.incident;
  const { [key]: _, ...others } = updates;
  if (news.facts?.count === 0) return others;
  return { ...others, [key]: reportLine(news) };
}

function backedUpVmids({ kind, guest, guests }: News): readonly number[] {
  if (!kindHasTrait(kind, 'goodRun') && kind !== 'backup-recent') return [];
  if (guests) return guests.map(({ vmid }) => vmid);
  return guest ? [guest.vmid] : [];
}

function withLine(before: DailyNotes['lines'], news: News): DailyNotes['lines'] {
  const lines = { ...before };
  const isOnlyCounted = (kindHasTrait(news.kind, 'counted') && news.severity === 'info') || remarksOf(news).length > 0;
  if (!isOnlyCounted) {
    const key = LINE_KEY.of({ kind: news.kind, subject: [news.incident, news.guest?.vmid, news.startedAt].join('/') });
    lines[key] = reportLine(news);
  }
  const entries = Object.entries(lines);
  const firstKept = entries.length - MAX_LINES;
  return Object.fromEntries(entries.filter(([key], index) => isReportedOnce(key) || index >= firstKept));
}

const remarksOf = ({ facts }: News) => facts?.remarks ?? [];

type Warnings = NonNullable<DailyNotes['warnings']>;

function withWarnings(before: Warnings, news: News): Warnings {
  const warnings = new Map(Object.entries(before));
  for (const { words, guests } of remarksOf(news)) {
    const text = shortenWarning(words);
    const affected = guests.length === 0 && news.node ? [news.node] : guests;
    warnings.set(text, [...new Set([...(warnings.get(text) ?? []), ...affected])]);
  }
  return Object.fromEntries([...warnings].slice(0, MAX_WARNINGS_KEPT));
}

/** Lists each warning once, in its own words. `runs` belong to alerts, which is why they are not in the notes. */
export function backupWarningLines(notes: DailyNotes, runs: readonly News[]): readonly string[] {
  const warnings = Object.entries(runs.reduce(withWarnings, notes.warnings ?? {}));
  const lines = warnings
    .slice(0, MAX_WARNINGS_SHOWN)
    .map(([text, affected]) => `Backup warning (${listFirstNames(affected, 3)}): ${text}`);
  if (warnings.length > lines.length) lines.push(`and ${warnings.length - lines.length} more warnings`);
  return lines;
}

const LINE_KEY = keyShape('{kind}/{...subject}');

const KINDS_IN_LINES: readonly string[] = ['system-backup-missing', 'backup-of-test-copy'] satisfies News['kind'][];

const isReportedOnce = (key: string): boolean => KINDS_IN_LINES.includes(LINE_KEY.read(key)?.kind ?? '');

/** A line that no later report repeats belongs to the card's `lines`, where it is read. The others are `details`. */
export function dailyNoteLines({ lines }: DailyNotes, section: 'lines' | 'details'): readonly string[] {
  const inSection = Object.entries(lines).filter(([key]) => isReportedOnce(key) === (section === 'lines'));
  return [...new Set(inSection.map(([, line]) => line))];
}

/** Returns the notes with which the next report begins. Updates stay in them until they were posted. */
export function notesAfterReport({ seen, updates }: DailyNotes, now: number, wereUpdatesPosted: boolean): DailyNotes {
  return { ...emptyDailyNotes(now), seen, updates: wereUpdatesPosted ? {} : updates };
}
