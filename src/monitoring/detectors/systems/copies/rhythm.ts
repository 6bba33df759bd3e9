import { DAY } from '../../../../core/time-units.ts';
import type { Absence } from '../habit.ts';
import type { Snapshot, ToldDataset } from './answer.ts';

/** How often snapshots are made and copies renewed, from their own past. Seconds. */

/** So long nothing new need come: 3 h where it comes hourly, and 37 h 30 min where it comes daily. */
export const patience = (every: number): number => 1.5 * every + 5400;

/** The snapshots that a program makes of one disk. */
export interface Beat {
  readonly series: string;
  readonly every: number;
  /** When the last was made. */
  readonly newest: number;
  /** The last time that none came for too long. */
  readonly pause?: Absence;
}

/** Syncoid makes one for each run, and deletes the one before. */
const isOfSync = (series: string): boolean => series.startsWith('syncoid_');

/** Months differ by this much, and sanoid's timer comes some minutes late on a busy pool. */
const isAbout = (gap: number, every: number): boolean => Math.abs(gap - every) <= Math.max(0.12 * every, 60);

/** Nobody schedules snapshots closer than this; people who try something out do. */
const SHORTEST = 240;
/** So many gaps of one length are no chance. */
const GAPS = 3;

function everyOf(snapshots: readonly Snapshot[]): number | undefined {
  const gaps = snapshots.slice(1).map(({ at }, n) => snapshots[n]!.at - at);
  const middle = gaps.toSorted((a, b) => a - b)[gaps.length >> 1] ?? 0;
  return gaps.length >= GAPS && middle >= SHORTEST && gaps.every((gap) => isAbout(gap, middle)) ? middle : undefined;
}

/** Whether a program, and not a person, seems to have filled this copy. */
export const looksScheduled = ({ series }: ToldDataset): boolean =>
  Object.entries(series).some(([name, snapshots]) => isOfSync(name) || everyOf(snapshots) !== undefined);

/** It is that of the fastest series, unless a slower one has outlived it: then somebody changed the schedule or the program. */
export function beatOf({ series }: ToldDataset, before: Beat | undefined): Beat | undefined {
  const all = Object.entries(series).flatMap(([name, snapshots]): Beat[] => {
    // After a pause its gaps are uneven for a while.
    const every = everyOf(snapshots) ?? (before?.series === name ? before.every : undefined);
    return every && snapshots[0] && !isOfSync(name) ? [{ series: name, every, newest: snapshots[0].at }] : [];
  });
  const last = Math.max(...all.map(({ newest }) => newest));
  const [beat] = all.filter(({ newest, every }) => last <= newest + patience(every)).sort((a, b) => a.every - b.every);
  if (!beat || beat.series !== before?.series) return beat;
  return { ...beat, pause: pauseOf(before.newest, beat.newest, before.every) ?? before.pause };
}

export const pauseOf = (from: number, to: number, every: number): Absence | undefined =>
  to - from > patience(every) ? { from, to } : undefined;

/** So many gaps between the renewals of a copy are remembered. */
export const GAPS_KEPT = 6;

/**
 * A copy gets all snapshots at once, so only watching it tells how often that happens. The longest gap may have been an
 * outage. Until there are enough of them, it is taken to be renewed daily at best.
 */
export function renewalOf(gaps: readonly number[]): { readonly every: number; readonly isKnown: boolean } {
  if (gaps.length < GAPS) return { every: Math.max(DAY, ...gaps), isKnown: false };
  const every = gaps.toSorted((a, b) => b - a)[1]!;
  return { every, isKnown: gaps.filter((gap) => gap >= every / 2 && gap <= every * 2).length >= GAPS };
}
