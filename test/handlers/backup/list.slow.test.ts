import { expect, test } from 'vitest';
import { maxBackupAge } from '../../../src/core/backups/backup-verdict.ts';

test('overdue goes by the enabled job that runs most often', () => {
  const job = { all: true, vmids: [], exclude: [] };
  const weekly = { ...job, id: 'w', enabled: true, schedule: 'sat 01:00' };
  const nightly = { ...job, id: 'n', enabled: false, schedule: '02:30' };
  expect(maxBackupAge([weekly, nightly])).toBe(7 * 86_400 + 7200);
  expect(maxBackupAge([nightly])).toBe(86_400 + 7200);
});
