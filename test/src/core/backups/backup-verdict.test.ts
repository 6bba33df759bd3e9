import { expect, test } from 'vitest';
import { excuseUntilFirstRun, maxBackupAge } from '../../../../src/core/backups/backup-verdict.ts';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import { scheduledRunsWithin } from '../../../../src/core/pve/calendar-event.ts';
import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';

const NIGHTLY = backupJob('nightly', [], { schedule: '02:00' });
const WEEKLY = backupJob('nightly', [], { schedule: 'sat 02:00' });
const DISABLED = { ...NIGHTLY, enabled: false };

test.each<[string, number, BackupJob[]]>([
  ['no job', 24 + 2, []],
  ['a weekly and a nightly job', 24 + 2, [WEEKLY, NIGHTLY]],
  ['a weekly and a disabled job', 7 * 24 + 2, [WEEKLY, DISABLED]],
])('with %s, a backup is overdue after %i hours', (_, hours, jobs) => {
  expect(maxBackupAge(jobs)).toBe(hours * HOUR);
});

test.each<[string, number, BackupJob[]]>([
  ['only a disabled job', 24 + 2, [DISABLED]],
  ['a weekly and a nightly job', 2 + 2, [WEEKLY, NIGHTLY]],
  ['a job on Saturdays', 5 * 24 + 2 + 2, [WEEKLY]],
])('with %s, a guest from Monday 00:00 needs its first backup after %i hours', (_, hours, jobs) => {
  const createdAt = Date.UTC(2026, 11, 7) / 1000;
  const runs = jobs.flatMap(({ enabled, schedule }) =>
    enabled ? scheduledRunsWithin(schedule, createdAt, 8, 'UTC') : [],
  );
  expect(excuseUntilFirstRun(createdAt, runs, maxBackupAge(jobs)).until).toBe(createdAt + hours * HOUR);
});
