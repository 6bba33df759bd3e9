import { expect, test } from 'vitest';
import { describeAbsentJobs, judgeClusterPruning } from '../../../../handlers/backup/server/absent-jobs.ts';

const jobs = (next: number | string) => ['gc', 'verify', 'prune'].map((type) => ({ type, next }));

test.each([
  ['all its jobs', { jobs: jobs(1) }, /^$/],
  [
    'jobs without a schedule',
    { jobs: jobs('unscheduled') },
    /free no space.*verifies matters:.*No prune job is needed/,
  ],
  ['verified backups', { verified: { passed: 1, never: 0 } }, /matters little/],
  ['jobs that cannot be listed', { unknownJobs: ['gc', 'verify', 'prune'] }, /^$/],
  ['no mounted disk', { state: 'unmounted' }, /^$/],
])('what is missing on a datastore with %s', (_, own, says) => {
  const datastore = { state: 'open', jobs: [], unknownJobs: [], ...own };
  expect(describeAbsentJobs(datastore as never, 'all', true).join(' ')).toMatch(says);
});

test.each([
  [[{ last: 3 }], 'all'],
  [[{ last: 3 }, 'all'], 'not-all'],
  [[undefined], 'unknown'],
  [[], 'unknown'],
])('of backup jobs that keep %j, %s prune', (keeps, verdict) => {
  const writing = keeps.map((keep) => ({ enabled: true, storage: 'pbs', keep }));
  expect(judgeClusterPruning(writing as never, [{ id: 'pbs' }] as never)).toBe(verdict);
});
