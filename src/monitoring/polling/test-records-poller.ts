import type { Observation } from '../../core/alerts/news.ts';
import { loadTestRecords, type TestRecordParts } from '../../core/backups/restore-tests/stored-records.ts';
import { toSeconds } from '../../core/basics/time-units.ts';
import { memoryOf } from '../all-detectors/detector-list.ts';
import type { DetectorMemory } from '../all-detectors/index.ts';
import { backupCoverageDetector } from '../conditions/backup-coverage.ts';
import {
  failedBackupTestsDetector,
  isTestOfEarlierGuest,
  TEST_RECORDS_ENDPOINT,
} from '../conditions/failed-backup-tests.ts';

/** Shows monitoring the records of backup tests whenever they change, and drops those whose number another guest has got. */
export function createTestRecordsPoller(parts: TestRecordParts, see: (answer: Observation) => Promise<void>) {
  let shown: string | undefined;
  return async ({ cluster, parts: memories, world }: DetectorMemory): Promise<void> => {
    if (Object.keys(world.guests).length === 0) return;
    const [tests, coverage] = [
      memoryOf(memories, failedBackupTestsDetector),
      memoryOf(memories, backupCoverageDetector),
    ];
    const records = await loadTestRecords(parts, cluster, (record) => isTestOfEarlierGuest(record, tests, coverage));
    const data = records.filter(({ vmid }) => vmid in world.guests);
    const text = JSON.stringify(data);
    if (text === shown || (data.length === 0 && tests.tested.length === 0)) return;
    shown = text;
    const at = toSeconds(parts.clock.now());
    await see({ cluster, at, via: 'bascule', endpoint: TEST_RECORDS_ENDPOINT, status: 200, data });
  };
}
