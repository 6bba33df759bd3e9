import { DateTime } from 'luxon';
import { DAY, toMs } from '../basics/time-units.ts';
import type { NightCodes } from '../chat/picture.ts';

/**
 * How the backups of each guest went, night by night. A night lasts from noon to noon, and has the date of its morning.
 */

/** One more than the calendar shows, because in the afternoon the next night has begun and has no results yet. */
export const NIGHTS_KEPT = 31;

export interface BackupNights {
  /** The date of the newest night: `2026-12-23`. */
  readonly last: string;
  /** The last 31 nights of each guest, by vmid. The newest comes last. */
  readonly guests: Readonly<Record<number, NightCodes>>;
}

/** The result of one guest in one night. {@link NightCodes} explains the letters. */
export interface NightResult {
  readonly vmid: number;
  readonly night: string;
  readonly result: 'f' | 'w' | 'x' | '-';
}

/** The date of the night to which a time in epoch milliseconds belongs. */
export const backupNightOf = (at: number, zone: string): string =>
  DateTime.fromMillis(at, { zone }).plus({ hours: 12 }).toISODate() ?? '';

const daysBetween = (from: string, to: string): number => Math.round((Date.parse(to) - Date.parse(from)) / toMs(DAY));

/** Shifts the nights so that `night` is the newest. A guest with no known night left is dropped. */
export function advanceToNight({ last, guests }: BackupNights, night: string): BackupNights {
  if (last === '') return { last: night, guests };
  const days = daysBetween(last, night);
  if (days <= 0) return { last, guests };
  const newNights = ' '.repeat(Math.min(days, NIGHTS_KEPT));
  const moved = Object.entries(guests)
    .map(([vmid, nights]) => [vmid, `${nights}${newNights}`.slice(-NIGHTS_KEPT)] as const)
    .filter(([, nights]) => nights.trim() !== '');
  return { last: night, guests: Object.fromEntries(moved) };
}

/** Adds results. Those of nights that are too long ago, or still to come, are left out. */
export function withNightResults({ last, guests }: BackupNights, results: readonly NightResult[]): BackupNights {
  const changed: Record<number, NightCodes> = { ...guests };
  for (const { vmid, night, result } of results) {
    const index = NIGHTS_KEPT - 1 - daysBetween(night, last);
    if (index < 0 || index >= NIGHTS_KEPT) continue;
    const nights = (changed[vmid] ?? '').padStart(NIGHTS_KEPT);
    const code = combineResults(nights.charAt(index), result);
    changed[vmid] = `${nights.slice(0, index)}${code}${nights.slice(index + 1)}`;
  }
  return { last, guests: changed };
}

/** A backup that failed and was repeated, or failed on only one of two storages, counts as made with a warning. */
function combineResults(earlier: string, later: string): string {
  if (earlier === ' ' || earlier === '-' || earlier === later) return later;
  if (later === '-') return earlier;
  return 'w';
}

/** The date of the newest night in which the guest had a result, if that was a failure. */
export function lastFailedNight({ last, guests }: BackupNights, vmid: number): string | undefined {
  const [, later] = /x([ -]*)$/.exec(guests[vmid] ?? '') ?? [];
  if (later === undefined) return undefined;
  return DateTime.fromISO(last).minus({ days: later.length }).toISODate() ?? undefined;
}
