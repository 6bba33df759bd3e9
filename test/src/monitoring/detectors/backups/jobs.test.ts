import { expect, test } from 'vitest';
import { readVzdumpLog } from '../../../../../src/core/pve/vzdump-log.ts';
import { findBackupJobId, readMonitoredBackupJobs } from '../../../../../src/monitoring/detectors/backups/jobs.ts';
import { answers, DetectorDriver, recordings } from '../../detector-driver.ts';

const START = 1_794_445_202;

const jobs = readMonitoredBackupJobs([
  { id: 'nightly', storage: 'backups', all: '1', enabled: 1, schedule: '02:00', 'next-run': START - 2 + 86_400 },
  { id: 'evening', storage: 'backups', all: 1, enabled: 1, schedule: '20:00', 'next-run': START + 18 * 3600 },
  { id: 'some', storage: 'pbs', vmid: '104,201', node: 'ovh3', schedule: 'sun 04:15' },
]);
const run = (text: string, more = {}) => {
  const { command: read } = readVzdumpLog([`INFO: starting new backup job: vzdump ${text}`]);
  return findBackupJobId(jobs, { node: 'ovh1', start: START, user: 'root@pam', command: read!, ...more });
};

test('the job behind a run is found by its command line, and among equal ones by the hour, also when the clocks were changed', () => {
  expect(run('--all 1 --storage backups --quiet 1')).toBe('nightly');
  expect(run('--all 1 --storage backups --quiet 1', { start: START + 3600 })).toBe('nightly');
  expect(run('104 --storage pbs --quiet 1', { node: 'ovh3' })).toBe('some');
});

test('the job behind a run is not guessed', () => {
  expect(run('--all 1 --storage backups')).toBeUndefined();
  expect(run('--all 1 --storage backups --quiet 1', { start: START + 8 * 3600 })).toBeUndefined();
  expect(run('104 --storage pbs --quiet 1')).toBeUndefined();
  expect(run('--all 1 --storage backups --quiet 1', { user: 'bot@pve' })).toBeUndefined();
});

test.each(recordings('vzdump'))('recorded $name names its job when the jobs are known', ({ expected, text }) => {
  const config = answers(recordings('api').find(({ name }) => name.startsWith('ap-05'))!.text);
  const watch = new DetectorDriver();
  watch.sees('/cluster/backup', config.find(({ endpoint }) => endpoint === '/cluster/backup')!.data, 0);
  for (const { endpoint, data } of answers(text).filter(({ endpoint }) => endpoint.includes('/tasks')))
    watch.sees(endpoint, data, 0);
  expect(watch.news).toMatchObject([{ jobId: expected.event.jobId }]);
});
