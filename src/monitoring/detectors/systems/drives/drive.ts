import type { Counter, Counters, ListedDrive, Smart } from './smart.ts';
import { nextWear, type Wear } from './wear.ts';

/** One drive over the days. It is known by its serial number, since `sdb` may be another after the next boot. */

export interface Drive {
  readonly id: string;
  readonly device: string;
  readonly serial?: string;
  readonly model?: string;
  readonly spins?: boolean;
  /** Epoch seconds: when it was first listed, last asked for its SMART values, and last gave some. */
  readonly listedAt: number;
  askedAt?: number;
  readAt?: number;
  /** Why the last question about its values got no answer. */
  unread?: string;
  health?: string;
  wear?: Wear;
  counters?: Counters;
  growth?: Growth;
}

export interface Growth {
  /** Of the counters that grew, what they were before. */
  readonly from: Counters;
  /** In how many readings, the last of them `at`. */
  readonly times: number;
  readonly at: number;
}

/** Days without a new error after which a drive counts as steady. */
export const STEADY_DAYS = 30;

/** Cheap USB cases give all their drives one serial number. */
export function idsOf(listed: readonly ListedDrive[]): string[] {
  const ids = listed.map(({ serial, wwn }) => serial ?? wwn);
  return listed.map(({ devpath }, n) => {
    const id = ids[n];
    const device = devpath.replace('/dev/', '');
    if (id === undefined) return device;
    return ids.indexOf(id) === n ? id : `${id}-${device}`;
  });
}

/** What a drive no longer says stays as it was: an answer that is missing is no good one. */
export function takeIn(drive: Drive, { health, wear, counters = {} }: Smart, at: number): void {
  const hasCounters = Object.keys(counters).length > 0;
  if (health === undefined && wear === undefined && !hasCounters) return;
  drive.readAt = at;
  drive.health = health ?? drive.health;
  if (wear) drive.wear = nextWear(drive.wear, wear, at);
  if (!hasCounters) return;
  drive.growth = nextGrowth(drive, counters, at);
  drive.counters = { ...drive.counters, ...counters };
}

function nextGrowth({ counters: before = {}, growth }: Drive, now: Counters, at: number): Growth | undefined {
  // Pending sectors come and go, and are judged by how many there are.
  const grown = (Object.keys(now) as Counter[]).filter(
    (one) => one !== 'pending' && now[one]! > (before[one] ?? now[one]!),
  );
  if (grown.length === 0) return growth && at - growth.at < STEADY_DAYS * 86_400 ? growth : undefined;
  const from = Object.fromEntries(grown.map((counter) => [counter, before[counter]]));
  return { from: { ...from, ...growth?.from }, times: (growth?.times ?? 0) + 1, at };
}
