import { z } from 'zod';
import { DAY, toMs } from '../../basics/time-units.ts';
import type { RequestRecord } from '../../plans/request.ts';
import { whyStoredTestWasNotStarted } from './not-started.ts';
import { deadlineOf, END_HOUR, PROOFS, provesAtLeast, type TestVerdict } from './verdict.ts';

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
  /** The last test that passed. `notStarted` says why it has only unpacked the backup. */
  passed: z
    .object({
      at: z.number(),
      proof: z.enum(PROOFS),
      backupAt: z.number().optional(),
      notStarted: z.string().optional(),
    })
    .optional(),
  /** The last failure, until a test proves what it lacked. `count` is how many tests have failed since the first. */
  failure: z
    .object({
      at: z.number(),
      lacks: z.enum(PROOFS),
      why: z.string(),
      count: z.number(),
      backupAt: z.number(),
      causes: z.array(z.string()).optional(),
      error: z.string().optional(),
    })
    .optional(),
  /** Older backups that were chosen with `from:` and have failed. They say nothing about the newer ones. */
  olderFailures: z.array(z.object({ at: z.number(), why: z.string(), backupAt: z.number() })).optional(),
  /** The last test ended without a verdict. `cutOff` says that its time was up, and whether it was the night's first. */
  unfinished: z.object({ at: z.number(), why: z.string(), cutOff: z.enum(['first', 'later']).optional() }).optional(),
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

type EndedTest = Pick<RequestRecord, 'endedAt' | 'note'> & { plan: Pick<RequestRecord['plan'], 'intent' | 'target'> };

const MAX_OLDER_FAILURES = 20;

function recordBefore(earlier: TestRecord | undefined, { plan: { target } }: EndedTest): TestRecord {
  const guest = { vmid: Number(target.id), name: target.name, mac: target.identity ?? '' };
  return earlier && isRecordOf(earlier, guest) ? { ...earlier, ...guest } : guest;
}

export function withTest(earlier: TestRecord | undefined, test: EndedTest, verdict: TestVerdict): TestRecord {
  const { endedAt: at = 0, note, plan } = test;
  const before = recordBefore(earlier, test);
  if (verdict.state === 'unfinished') return { ...before, unfinished: { at, why: note.split('\n')[0] ?? '' } };

  const backupAt = Number(Reflect.get(plan.intent, 'at') ?? 0);
  const olderFailures = before.olderFailures?.filter((older) => older.backupAt !== backupAt);
  if (verdict.state === 'failed' && Reflect.get(plan.intent, 'isOlder') === true) {
    const all = [...(olderFailures ?? []), { at, why: verdict.why, backupAt }];
    return { ...before, olderFailures: all.slice(-MAX_OLDER_FAILURES) };
  }
  const record = { ...before, olderFailures, testedAt: at, unfinished: undefined };
  const { failure } = record;
  if (verdict.state === 'failed') {
    const { causes, error, lacks, why } = verdict;
    const count = (failure?.count ?? 0) + 1;
    return { ...record, failure: { at, lacks, why, causes: [...causes], error, backupAt, count } };
  }
  // A test that looks less far, or at an older backup, does not disprove a failure.
  const isDisproved = failure && disproves(verdict, failure) && backupAt >= failure.backupAt;
  const notStarted = verdict.proof === 'unpacked' ? whyStoredTestWasNotStarted(plan.intent) : undefined;
  return {
    ...record,
    passed: { at, proof: verdict.proof, backupAt, ...(notStarted && { notStarted }) },
    bootedAt: provesAtLeast(verdict.proof, 'booted') ? at : record.bootedAt,
    failure: isDisproved ? undefined : failure,
  };
}

/** A check that could not compare its failed units still shows that all others work. */
function disproves(
  { proof, uncompared }: Extract<TestVerdict, { state: 'passed' }>,
  { causes = [], lacks }: NonNullable<TestRecord['failure']>,
): boolean {
  return provesAtLeast(proof, lacks) || (uncompared !== undefined && !causes.some((unit) => uncompared.includes(unit)));
}

/** A test that was stopped when its time was up is no failure. */
export function withCutOffTest(earlier: TestRecord | undefined, test: EndedTest, isFirst: boolean): TestRecord {
  const job = deadlineOf(test.plan)?.job;
  const when = job === undefined ? `at 0${END_HOUR}:00` : `before backup job ${job}`;
  const why = `Its test had not ended ${when}, and was stopped`;
  return {
    ...recordBefore(earlier, test),
    unfinished: { at: test.endedAt ?? 0, why, cutOff: isFirst ? 'first' : 'later' },
  };
}
