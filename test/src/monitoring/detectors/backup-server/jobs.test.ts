import { expect, test } from 'vitest';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { monitorBackupServer } from '../../monitored-backup-server.ts';
import { answeringServer, task } from './task-lists.ts';

test('the alert of a job that was removed ends as no longer seen', () => {
  const pbs = answeringServer();
  pbs.ran(task('syncjob', 'a:b:c::s', 'timeout'));
  const list = '/admin/sync?sync-direction=all';
  expect(pbs.answers(list, [])).toEqual([]);
  pbs.answers('/access/permissions', { '/': { 'Datastore.Audit': true, 'Sys.Audit': true, 'Remote.Audit': true } });
  expect(pbs.answers(list, [{ id: 's' }])).toEqual([]);
  expect(pbs.answers(list, [{ id: 'other' }])).toEqual([
    'unseen failed sync of datastore c with a\nJob s was removed or disabled.',
  ]);
});

const SYNC = 'pbs/vault/main/sync/s-1';

test.each(['pull', 'push'] as const)(
  'without RemoteAudit, a failed %s stays open until it works',
  async (direction) => {
    const { server, poll } = await monitorBackupServer();
    server.access.revoke('/remote');
    server.jobs.add({ kind: 'sync', id: 's-1', remote: 'far', direction });
    server.jobs.run('s-1', { error: 'connection refused' });
    expect([await poll(), await poll(9 * DAY)]).toEqual([[`opens ${SYNC}`], []]);
    server.jobs.run('s-1');
    expect(await poll()).toEqual([`ends ${SYNC}`]);
  },
);

test('a sync that failed weeks ago is posted, and ends when its job is removed but not when it is hidden', async () => {
  const { server, poll } = await monitorBackupServer();
  server.jobs.add({ kind: 'sync', id: 's-1', remote: 'far' });
  server.jobs.run('s-1', { error: 'connection refused' });
  expect(await poll(20 * DAY)).toEqual([`opens ${SYNC}`]);
  server.access.grant('/remote/far', 'NoAccess');
  expect(await poll()).toEqual([]);
  server.access.revoke('/remote/far');
  server.jobs.remove('s-1');
  expect(await poll()).toEqual([`unseen ${SYNC}`]);
});
