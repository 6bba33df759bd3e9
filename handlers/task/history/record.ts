import { z } from 'zod';
import { DAY, toMs } from '../../../src/core/basics/time-units.ts';
import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import { configAtNextStart, type GuestSettings } from '../../../src/core/cluster/guest-settings.ts';
import { guestIdentityOf, parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { recordedValue } from './recorded-values.ts';

/** The record of changed settings: how a reading adds to it, and what it forgets. Times are epoch milliseconds. */

export const HISTORY_SCHEDULE = 'settings-history';
export const HISTORY_LIMITS = { days: 90, changesOfGuest: 50, changesOfCluster: 5000 } as const;
/** `recover` frees a number for a while. */
const MISSING_KEPT_MS = toMs(DAY);
/** Under these locks, a configuration is incomplete, or about to be replaced. */
const HALF_WRITTEN = /^(create|clone|rollback|migrate|destroyed)$/;

/** It happened between the two readings `after` and `before`. */
const changeSchema = z.object({
  key: z.string(),
  from: z.string().optional(),
  to: z.string().optional(),
  after: z.number(),
  before: z.number(),
});

const readingSchema = z.object({
  at: z.number(),
  type: z.enum(['lxc', 'qemu']),
  uid: z.string().optional(),
  createdAt: z.number().optional(),
  mac: z.string().optional(),
  values: z.record(z.string(), z.string()),
});

const recordSchema = z.object({
  /** No change that was seen since then has been forgotten. */
  since: z.number(),
  /** When an earlier guest with this number was last read. */
  earlierGuestAt: z.number().optional(),
  missingSince: z.number().optional(),
  last: readingSchema,
  /** The oldest comes first. */
  changes: z.array(changeSchema),
});

export const settingsHistorySchema = z.object({
  /** The key is a vmid. */
  guests: z.record(z.string(), recordSchema),
  /** Where guests take turns, this is the vmid that had the last one. */
  lastTurn: z.number().optional(),
});

export type RecordedChange = z.infer<typeof changeSchema>;
export type SettingsRecord = z.infer<typeof recordSchema>;
export type SettingsRecords = Readonly<Record<string, SettingsRecord>>;
type Reading = z.infer<typeof readingSchema>;

/** A value is recorded when it is set, so the restart that applies it changes nothing. */
export function recordWithReading(
  record: SettingsRecord | undefined,
  { settings, type, at }: { readonly settings: GuestSettings; readonly type: GuestType; readonly at: number },
): SettingsRecord | undefined {
  const config = configAtNextStart(settings);
  const values: Record<string, string> = {};
  for (const [key, line] of Object.entries(config)) {
    const value = recordedValue(key, line, type);
    if (value !== undefined) values[key] = value;
  }
  if (HALF_WRITTEN.test(config['lock'] ?? '') || Object.keys(values).length === 0) return record;
  const setup = parseGuestSetup(config);
  const { createdAt, pveIdentity } = setup;
  const last: Reading = { at, type, uid: pveIdentity?.uid, createdAt, mac: guestIdentityOf(setup), values };
  if (!record) return { since: at, last, changes: [] };
  if (isOfAnotherGuest(last, record)) return { since: at, earlierGuestAt: record.last.at, last, changes: [] };

  const old = record.last;
  const found = Object.keys({ ...old.values, ...values })
    .filter((key) => old.values[key] !== values[key])
    .map((key) => ({ key, from: old.values[key], to: values[key], after: Math.min(old.at, at), before: at }));
  return { since: record.since, earlierGuestAt: record.earlierGuestAt, last, changes: [...record.changes, ...found] };
}

export const recordedName = ({ values }: Reading): string | undefined => values['name'] ?? values['hostname'];

function isOfAnotherGuest(reading: Reading, { last, missingSince }: SettingsRecord): boolean {
  if (last.type !== reading.type) return true;
  if (last.uid && reading.uid) return last.uid !== reading.uid;
  if (last.createdAt && reading.createdAt && last.createdAt !== reading.createdAt) return true;
  const [isRenamed, wasMissing] = [recordedName(last) !== recordedName(reading), missingSince !== undefined];
  if (last.mac === undefined && reading.mac === undefined) return wasMissing;
  // A guest may well get a new card, or a new name, but hardly both at once.
  return last.mac !== reading.mac && (wasMissing || isRenamed);
}

/** Forgets the guests that have been gone for a day, and the oldest changes beyond the limits. */
export function recordsWithinLimits(
  records: SettingsRecords,
  listed: ReadonlySet<number>,
  now: number,
): SettingsRecords {
  const oldest = now - toMs(HISTORY_LIMITS.days * DAY);
  const kept = Object.entries(records).flatMap(([vmid, record]) => {
    const isListed = listed.has(Number(vmid));
    const missingSince = record.missingSince ?? (isListed ? undefined : now);
    if (!isListed && now - (missingSince ?? now) > MISSING_KEPT_MS) return [];
    const count = record.changes.filter(({ before }) => before >= oldest).length;
    const newest = keepNewest({ ...record, missingSince }, Math.min(count, HISTORY_LIMITS.changesOfGuest));
    return [[vmid, { ...newest, since: Math.max(newest.since, oldest) }] as const];
  });
  const all = kept.flatMap(([, { changes }]) => changes);
  if (all.length <= HISTORY_LIMITS.changesOfCluster) return Object.fromEntries(kept);
  const newest = new Set(all.sort((a, b) => a.before - b.before).slice(-HISTORY_LIMITS.changesOfCluster));
  const countIn = ({ changes }: SettingsRecord) => changes.filter((change) => newest.has(change)).length;
  return Object.fromEntries(kept.map(([vmid, record]) => [vmid, keepNewest(record, countIn(record))]));
}

function keepNewest(record: SettingsRecord, count: number): SettingsRecord {
  const firstKept = record.changes.length - count;
  const lastForgotten = record.changes[firstKept - 1];
  if (!lastForgotten) return record;
  return { ...record, since: Math.max(record.since, lastForgotten.before), changes: record.changes.slice(firstKept) };
}
