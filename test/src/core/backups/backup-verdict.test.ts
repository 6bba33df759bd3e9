import { expect, test } from 'vitest';
import {
  type BackupStanding,
  excuseUntilFirstRun,
  judgeBackup,
  maxBackupAge,
} from '../../../../src/core/backups/backup-verdict.ts';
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

const excuses = [
  { until: 50, by: 'its first run' },
  { until: 200, by: 'a running backup' },
];

// biome-ignore format: this is a table
test.each<[string, Partial<BackupStanding>, object]>([
  ['is just recent enough', { lastAt: 70, flaw: 'damaged', doubt: 'pbs is silent' }, { state: 'good' }],
  ['is too old', { lastAt: 69 }, { state: 'bad', why: 'the last successful one is too old' }],
  ['is missing', {}, { state: 'bad', why: 'no backup was found' }],
  ['is too old, and the newer ones are damaged', { lastAt: 69, flaw: 'damaged' }, { state: 'bad', why: 'the newest one is damaged' }],
  ['is too old, and the newer ones are unproven', { lastAt: 69, flaw: 'unproven' }, { state: 'bad', why: expect.stringContaining('verified since') }],
  ['may exist unseen', { doubt: 'pbs is silent', excuses }, { state: 'unknown', why: 'pbs is silent' }],
  ['has an excuse that still holds', { excuses }, { state: 'excused', until: 200, by: 'a running backup' }],
  ['was missing before the doubt and the excuse', { doubt: 'pbs is silent', excuses, wasBad: true }, { state: 'bad', why: 'no backup was found' }],
])('the verdict on a usable backup that %s', (_, standing, verdict) => {
  expect(judgeBackup({ lastAt: undefined, promisedAge: 30, excuses: [], ...standing }, 100)).toEqual(verdict);
});
