import { z } from 'zod';
import { cachePerObject } from '../../basics/cache-per-object.ts';
import { HOUR, MINUTE, toMs } from '../../basics/time-units.ts';
import type { Log } from '../../log.ts';
import type { RequestRecord } from '../../plans/request.ts';
import { readJsonSetting } from '../../store/json-setting.ts';
import { readScheduleMemory } from '../../store/schedule-memory.ts';
import type { Store } from '../../store/store.ts';
import { KeyedQueue } from '../../waiting/keyed-queue.ts';
import {
  type BackupTests,
  recordSchema,
  scheduleMemorySchema,
  type TestRecord,
  withCutOffTest,
  withTest,
} from './records.ts';
import { BACKUP_TEST, deadlineOf, judgeTest, TEST_SCHEDULE } from './verdict.ts';

/** Derives the records from the stored requests, also those of earlier releases, and keeps them, since they outlive those. */

const storedSchema = z.object({
  /** The requests that ended up to then are in `guests`. Those of the last minute are also in `seen`. */
  until: z.number(),
  seen: z.array(z.string()),
  guests: z.array(recordSchema),
});

type Stored = z.infer<typeof storedSchema>;

export interface TestRecordParts {
  readonly store: Pick<Store, 'setting' | 'saveSetting' | 'requests' | 'steps' | 'stopAsked'>;
  readonly clock: { now(): number };
}

export async function readBackupTests(
  parts: TestRecordParts & { readonly log: Pick<Log, 'warn'> },
  cluster: string,
  isScheduled: boolean,
): Promise<BackupTests> {
  const place = { cluster, schedule: TEST_SCHEDULE };
  const refusals = (isScheduled && (await readScheduleMemory(parts, place, scheduleMemorySchema))?.refusals) || [];
  return { isScheduled, records: await loadTestRecords(parts, cluster), refusals };
}

const queueOf = cachePerObject((_store: object) => new KeyedQueue());

/** Brings the records up to date. Those that `isOutlived` picks are of guests that no longer exist, and are dropped. */
export function loadTestRecords(
  parts: TestRecordParts,
  cluster: string,
  isOutlived: (record: TestRecord) => boolean = () => false,
): Promise<readonly TestRecord[]> {
  return queueOf(parts.store).run(cluster, async () => {
    const key = `backup-tests/${cluster}`;
    const stored = storedSchema.safeParse(await readJsonSetting(parts.store, key)).data;
    const current = await withNewTests(stored ?? { until: 0, seen: [], guests: [] }, parts, cluster);
    const guests = current.guests.filter((record) => !isOutlived(record));
    if (current.until > 0 && (current !== stored || guests.length < current.guests.length))
      await parts.store.saveSetting(key, JSON.stringify({ ...current, guests }));
    return guests;
  });
}

/** Two runs need not be stored in the order in which they ended. */
const OVERLAP_MS = toMs(MINUTE);
const MAX_NEW_TESTS = 1000;

async function withNewTests(stored: Stored, { clock, store }: TestRecordParts, cluster: string): Promise<Stored> {
  const endedSince = Math.max(0, Math.min(stored.until, clock.now()) - OVERLAP_MS);
  const filter = { cluster, commands: [BACKUP_TEST], endedSince, limit: MAX_NEW_TESTS };
  const ended = await store.requests({ ...filter, states: ['done', 'failed', 'in-doubt'] });
  const unseen = ended.filter(({ id }) => !stored.seen.includes(id)).reverse();
  if (unseen.length === 0) return stored;
  const byVmid = new Map(stored.guests.map((record) => [record.vmid, record]));
  for (const request of unseen) {
    const vmid = Number(request.plan.target.id);
    const record = await withEndedTest(byVmid.get(vmid), request, store);
    if (record) byVmid.set(vmid, record);
  }
  const until = Math.min(clock.now(), Math.max(...ended.map(({ endedAt = 0 }) => endedAt)));
  const seen = ended.filter(({ endedAt = 0 }) => endedAt >= until - OVERLAP_MS).map(({ id }) => id);
  return { until, seen, guests: [...byVmid.values()] };
}

/** Tests that begin this close together are of the same night. */
const NIGHT_MS = toMs(12 * HOUR);

async function withEndedTest(record: TestRecord | undefined, test: RequestRecord, store: TestRecordParts['store']) {
  const { cluster, createdAt, endedAt = 0, id, plan, requester } = test;
  const verdict = judgeTest(plan, await store.steps(id));
  if (verdict.state === 'passed' || !(await store.stopAsked(id))) return withTest(record, test, verdict);
  // A cancelled test is no failure: stopping it may be what has ended its task.
  if (endedAt < (deadlineOf(plan)?.at ?? Infinity)) return record;
  const ofNight = await store.requests({ cluster, requester, commands: [BACKUP_TEST], since: createdAt - NIGHT_MS });
  return withCutOffTest(record, test, !ofNight.some((other) => other.createdAt < createdAt));
}
