import { expect, test } from 'vitest';
import { ReplicationJobRow, ReplicationStateRow } from '../../../../src/core/pve/answers/replication.ts';
import {
  replicationJobFrom,
  replicationStateFrom,
  splitJobComment,
} from '../../../../src/core/pve/replication-jobs.ts';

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

test.each([
  ['second site', 'second site', ''],
  ['second site bascule:r-1 by Zoë O’Neil', 'second site', 'bascule:r-1 by Zoë O’Neil'],
  ['bascule:r-1 (ticket 4)', '(ticket 4)', 'bascule:r-1'],
  ['DR bascule:r-1 by Al, approved by Bo and Cy - keep', 'DR - keep', 'bascule:r-1 by Al, approved by Bo and Cy'],
  ['DR bascule:r-1 by Al, until June', 'DR, until June', 'bascule:r-1 by Al'],
])('of the comment %j, people wrote %j', (comment, text, mark) => {
  expect(splitJobComment(comment)).toEqual({ text, mark });
});
