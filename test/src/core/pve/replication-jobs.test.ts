import { expect, test } from 'vitest';
import { ReplicationJobRow, ReplicationStateRow } from '../../../../src/core/pve/answers/replication.ts';
import { replicationJobFrom, replicationStateFrom } from '../../../../src/core/pve/replication-jobs.ts';

test.each<[string, object, object]>([
  ['only an id', {}, { guest: 103, target: '', schedule: '*/15', comment: '', disabled: false, removing: false }],
  [
    'its own settings',
    { target: 'b', schedule: '02:00', comment: 'nightly\n', remove_job: 'full' },
    { target: 'b', schedule: '02:00', comment: 'nightly', removing: true },
  ],
])('a replication job with %s is read', (_, row, job) => {
  expect(replicationJobFrom(ReplicationJobRow.parse({ id: '103-0', ...row }))).toMatchObject(job);
});

test.each([
  [4711, true],
  [undefined, false],
])('whether a replication with the process id %s is running: %s', (pid, running) => {
  const row = ReplicationStateRow.parse({ id: '103-0', target: 'b', pid });
  expect(replicationStateFrom(row)).toMatchObject({ guest: 103, target: 'b', running });
});
