import { expect, test } from 'vitest';
import { DetectorDriver, gistOf } from '../../detector-driver.ts';
import { NOW } from '../../sample-resources.ts';
import { body, pbsFields } from '../webhook-bodies.ts';

const task = (type: string, id: string, status: string, start = NOW) => ({
  upid: `UPID:pbs:000003A1:0000B2F4:0000011D:${start.toString(16).toUpperCase()}:${type}:${id.replaceAll(':', '\\x3a')}:root@pam:`,
  node: 'pbs',
  worker_type: type,
  worker_id: id,
  user: 'root@pam',
  starttime: start,
  endtime: start + 60,
  status,
});
const list = '/nodes/localhost/tasks?limit=50';
const via = { via: 'pbs:main' };

test('a backup server is asked for its tasks: each once, over restarts, and the mail of the same run adds nothing', () => {
  const watch = new DetectorDriver();
  const rows = [
    task('verificationjob', 'zpool:v-1', 'verification failed - please check the log for details'),
    task('garbage_collection', 'zpool', 'OK'),
    task('backup', 'zpool:ct/103', 'OK'),
  ];
  expect(gistOf(watch.sees(list, rows, NOW + 100, via))).toEqual([
    'backup-verify-failed error opens',
    'datastore-gc-finished info note',
  ]);
  watch.sees(list, rows, NOW + 160, via);
  watch.sees(
    '/hooks/pbs/main',
    body(pbsFields('verify'), "Verify Datastore 'zpool' failed", '', 'error', NOW + 61),
    NOW + 170,
  );
  expect(watch.news).toHaveLength(2);
});

test('a backup server that synced with warnings did not sync all', () => {
  const watch = new DetectorDriver();
  const rows = [
    task('syncjob', 'offsite:mirror:zpool::s-8d21', 'WARNINGS: 2'),
    task('prunejob', 'zpool:p-1', 'WARNINGS: 1'),
    task('verify', 'zpool', 'OK', NOW - 9 * 86_400),
  ];
  // The warning of a prune waits for its log, which does not come.
  expect([...watch.sees(list, rows, NOW + 100, via), ...watch.waits(NOW + 280)]).toMatchObject([
    {
      kind: 'backup-sync-failed',
      severity: 'warning',
      jobId: 's-8d21',
      facts: { datastore: 'zpool', remote: 'offsite' },
    },
    { kind: 'datastore-prune-failed', severity: 'warning' },
  ]);
});
