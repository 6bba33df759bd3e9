import { describe, expect, test } from 'vitest';
import { guestsWithoutBackupJob } from '../../../../src/monitoring/conditions/backup-coverage.ts';
import { readMonitoredBackupJobs } from '../../../../src/monitoring/detectors/backups/jobs.ts';
import { answers, recordings } from '../detector-driver.ts';

describe('recorded', () => {
  test.each(recordings('resources'))('$name is no news', ({ lines }) => {
    expect(lines).toEqual([]);
  });

  test.each(recordings('ceph'))('$name is told as it was', ({ expected, lines }) => {
    expect(lines).toMatchObject([expected.event]);
  });

  test.each(recordings('api'))('$name makes no false news', ({ expected, lines, text }) => {
    if (!expected.result) return expect(lines).toEqual([]);
    const { replication: _, ...result } = expected.result;
    expect(lines).toMatchObject([{ ...result, severity: expected.severity }]);
    return expect(text).toContain('WARNINGS: 1');
  });

  test('the guests without a backup are those of the list, and jobs that are switched off do not count', () => {
    const { expected, text } = recordings('api').find(({ name }) => name.startsWith('ap-05'))!;
    const data = (endpoint: string) => answers(text).find((one) => one.endpoint === endpoint)!.data;
    const jobs = readMonitoredBackupJobs(data('/cluster/backup'));
    expect({ jobs: jobs.length, enabled: jobs.filter(({ enabled }) => enabled).length }).toMatchObject({
      jobs: expected.backup.jobs,
      enabled: expected.backup.enabled,
    });
    const none = data('/cluster/backup-info/not-backed-up').map(({ vmid }: { vmid: number }) => vmid);
    expect(
      guestsWithoutBackupJob(
        jobs,
        none,
        [900, 130, 101].map((vmid) => ({ vmid, node: 'ovh1' })),
      ).map(({ vmid }) => vmid),
    ).toEqual(expected.backup.uncovered);
  });
});
