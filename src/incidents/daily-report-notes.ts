import { createHash } from 'node:crypto';
import { z } from 'zod';
import type { News } from '../core/news.ts';
import { canonical } from '../core/plan.ts';
import { someOf } from '../monitoring/detectors/guest-names.ts';

/** What was noted since the last daily report. Plain JSON in the store. */
export const notesSchema = z.strictObject({
  /** Epoch milliseconds. */
  since: z.number(),
  /** By kind. */
  counts: z.record(z.string(), z.number()),
  /** Guests with a good backup since then. */
  backedUp: z.array(z.number()),
  /** First lines of what is neither a backup nor counted alone, by what they are about: a finer word replaces one. */
  lines: z.record(z.string(), z.string()),
  /** By node or cluster: the newest word about updates, until the weekly one. */
  updates: z.record(z.string(), z.string()),
  /** By the words of a warning of a backup: the guests or nodes that had it. */
  warnings: z.record(z.string(), z.array(z.string())).optional(),
  /** The newest of what is counted here, so that what is told twice counts once; bounded. */
  seen: z.array(z.string()),
});
export type Notes = z.infer<typeof notesSchema>;

export const blankNotes = (since: number): Notes => ({
  since,
  counts: {},
  backedUp: [],
  lines: {},
  updates: {},
  seen: [],
});

const LINES = 12;
const SEEN = 300;

const COUNTED = /^(backup-(succeeded$|verify|sync)|datastore-|site-)/;

export function noted(notes: Notes, news: readonly News[]): Notes {
  return news.reduce((all, one) => {
    const print = createHash('sha256').update(canonical(one)).digest('base64').slice(0, 12);
    if (all.seen.includes(print)) return all;
    return { ...note(all, one), seen: [...all.seen, print].slice(-SEEN) };
  }, notes);
}

const MOST = 240;

/** Whole words of a long warning. */
const shortened = (text: string): string =>
  text.length <= MOST ? text : `${text.slice(0, MOST).replace(/\s+\S*$/, '')} …`;

function note(notes: Notes, news: News): Notes {
  const [title, first] = news.text.split('\n') as [string, string?];
  // That there are warnings says little without the first of them.
  const line = news.kind === 'backup-succeeded-with-warnings' && first ? `${title}: ${shortened(first)}` : title;
  if (news.kind === 'updates-available') {
    const { [news.node ?? news.incident]: _, ...others } = notes.updates;
    const none = news.facts?.['count'] === 0;
    return { ...notes, updates: none ? others : { ...others, [news.node ?? news.incident]: line } };
  }
  const counts = { ...notes.counts, [news.kind]: (notes.counts[news.kind] ?? 0) + 1 };
  const well = /^backup-(succeeded|recent)/.test(news.kind) ? (news.guests ?? (news.guest ? [news.guest] : [])) : [];
  const backedUp = [...new Set([...notes.backedUp, ...well.map(({ vmid }) => vmid)])];
  const about = `${news.kind}/${news.incident}/${news.guest?.vmid ?? ''}/${news.startedAt ?? ''}`;
  const warnings = withWarnings(notes.warnings ?? {}, news);
  const isCounted = (COUNTED.test(news.kind) && news.severity === 'info') || remarksOf(news).length > 0;
  const lines = isCounted ? notes.lines : { ...notes.lines, [about]: line };
  const kept = Object.entries(lines).filter(([key], n, all) => isSaidOnce(key) || n >= all.length - LINES);
  return { ...notes, counts, backedUp, warnings, lines: Object.fromEntries(kept) };
}

const remarksFact = z.array(z.object({ words: z.string(), guests: z.array(z.string()) }));
const remarksOf = ({ facts }: News) => remarksFact.safeParse(facts?.['remarks']).data ?? [];

type Warnings = NonNullable<Notes['warnings']>;
const WARNINGS_KEPT = 50;
const WARNINGS_SHOWN = 5;

function withWarnings(before: Warnings, news: News): Warnings {
  const all = new Map(Object.entries(before));
  for (const { words, guests } of remarksOf(news)) {
    const who = guests.length > 0 || !news.node ? guests : [news.node];
    all.set(shortened(words), [...new Set([...(all.get(shortened(words)) ?? []), ...who])]);
  }
  return Object.fromEntries([...all].slice(0, WARNINGS_KEPT));
}

/** Each warning once, in its own words. `runs` belong to alerts, so that they were not noted. */
export function warningLines(notes: Notes, runs: readonly News[]): readonly string[] {
  const all = Object.entries(runs.reduce(withWarnings, notes.warnings ?? {}));
  const lines = all.slice(0, WARNINGS_SHOWN).map(([words, who]) => `Backup warning (${someOf(who, 3)}): ${words}`);
  return all.length > WARNINGS_SHOWN ? [...lines, `and ${all.length - WARNINGS_SHOWN} more warnings`] : lines;
}

const isSaidOnce = (about: string): boolean => about.startsWith('system-backup-missing/');

/** What no later report repeats stands where it is read; the rest among the details. */
export function notedLines({ lines }: Notes, where: 'lines' | 'details'): readonly string[] {
  const mine = Object.entries(lines).filter(([about]) => isSaidOnce(about) === (where === 'lines'));
  return [...new Set(mine.map(([, line]) => line))];
}

/** What is kept for the next one: updates until they were posted. */
export function afterReport({ seen, updates }: Notes, now: number, isWeekly: boolean): Notes {
  return { ...blankNotes(now), seen, updates: isWeekly ? {} : updates };
}
