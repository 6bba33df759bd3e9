import { z } from 'zod';
import { DAY, toMs } from '../../basics/time-units.ts';
import type { RequestRecord } from '../../plans/request.ts';
import { PROOFS, provesAtLeast, type TestVerdict } from './verdict.ts';

/** What the tests of each guest have shown. Times are epoch milliseconds. */

export const PROVEN_FOR_DAYS = 31;

export const recordSchema = z.object({
  vmid: z.number(),
  name: z.string(),
  /** It is empty for a guest without a network card. */
  mac: z.string(),
  /** When the last test ended that passed or failed. */
  testedAt: z.number().optional(),
  bootedAt: z.number().optional(),
  /** The last test that passed. */
  passed: z.object({ at: z.number(), proof: z.enum(PROOFS) }).optional(),
  /** The last failure, until a test proves what it lacked. `count` is how many tests have failed since the first. */
  failure: z
    .object({ at: z.number(), lacks: z.enum(PROOFS), why: z.string(), count: z.number(), backupAt: z.number() })
    .optional(),
  /** The last test ended without a verdict. */
  unfinished: z.object({ at: z.number(), why: z.string() }).optional(),
});

export type TestRecord = z.infer<typeof recordSchema>;

const refusalSchema = z.object({
  vmid: z.number(),
  name: z.string(),
  at: z.number(),
  why: z.string(),
  /** `listing`: the list of backups shows it. `passing`: it may be over within the night, as when a node is busy. */
  kind: z.enum(['listing', 'passing', 'lasting']),
});

/** Why the schedule could not test a guest. No request comes of that, so the schedule remembers it. */
export type TestRefusal = z.infer<typeof refusalSchema>;

/** `since` is when the schedule first ran. */
export const scheduleMemorySchema = z.object({ since: z.number(), refusals: z.array(refusalSchema) });

export interface BackupTests {
  readonly isScheduled: boolean;
  readonly records: readonly TestRecord[];
  readonly refusals: readonly TestRefusal[];
}

/** A new guest inherits nothing from an earlier one with its number. `mac` is undefined where the config was not read. */
export function isRecordOf(record: TestRecord, guest: { readonly name?: string; readonly mac?: string | undefined }) {
  if (record.mac === '') return record.name === guest.name;
  return guest.mac === undefined || guest.mac.toUpperCase() === record.mac.toUpperCase();
}

export const hasBootedLately = (record: TestRecord | undefined, now: number): boolean =>
  record?.bootedAt !== undefined && !record.failure && now - record.bootedAt <= toMs(PROVEN_FOR_DAYS * DAY);

export function withTest(
  earlier: TestRecord | undefined,
  {
    endedAt: at = 0,
    note,
    plan,
  }: Pick<RequestRecord, 'endedAt' | 'note'> & { plan: Pick<RequestRecord['plan'], 'intent' | 'target'> },
  verdict: TestVerdict,
): TestRecord {
  const guest = { vmid: Number(plan.target.id), name: plan.target.name, mac: plan.target.identity ?? '' };
  const before = earlier && isRecordOf(earlier, guest) ? earlier : undefined;
  if (verdict.state === 'unfinished')
    return { ...before, ...guest, unfinished: { at, why: note.split('\n')[0] ?? '' } };

  const record = { ...before, ...guest, testedAt: at, unfinished: undefined };
  const backupAt = Number(Reflect.get(plan.intent, 'at') ?? 0);
  const { failure } = record;
  if (verdict.state === 'failed') {
    const { lacks, why } = verdict;
    return { ...record, failure: { at, lacks, why, backupAt, count: (failure?.count ?? 0) + 1 } };
  }
  // A test that looks less far, or at an older backup, does not disprove a failure.
  const isDisproved = failure && provesAtLeast(verdict.proof, failure.lacks) && backupAt >= failure.backupAt;
  return {
    ...record,
    passed: { at, proof: verdict.proof },
    bootedAt: provesAtLeast(verdict.proof, 'booted') ? at : record.bootedAt,
    failure: isDisproved ? undefined : failure,
  };
}
