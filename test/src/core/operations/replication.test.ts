import { expect, test } from 'vitest';
import { deleteReplicaStep } from '../../../../src/core/operations/replication.ts';

test('the undo of a deleted replica puts its job back as it was', () => {
  const job = { id: '103-0', target: 'ovh3', schedule: 'daily', comment: 'by Nina', disabled: true, removing: false };
  const calls = deleteReplicaStep({ ...job, rate: 10 }, '').undo?.map(({ call }) => call);
  expect(calls).toEqual([
    { method: 'PUT', path: '/cluster/replication/103-0', params: { delete: 'remove_job' } },
    {
      method: 'POST',
      path: '/cluster/replication',
      params: {
        id: '103-0',
        type: 'local',
        target: 'ovh3',
        schedule: 'daily',
        comment: 'by Nina',
        disable: 1,
        rate: 10,
      },
    },
  ]);
});
