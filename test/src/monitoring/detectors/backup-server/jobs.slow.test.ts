import { expect, test } from 'vitest';
import { DAY, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { monitorBackupServer } from '../../monitored-backup-server.ts';
import { JOBS, withJob } from './scheduled-job.ts';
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

test.each(['push', 'verify', 'gc'] as const)('the alert of a failed %s ends with its schedule', async (sort) => {
  const { server, poll, run, jobs, key, outcomes } = await withJob(sort);
  run();
  await poll();
  run({ error: 'EIO' });
  expect(await poll()).toEqual([`opens ${key}`]);
  if (sort === 'gc') server.datastore().gcSchedule = undefined;
  else jobs.add({ ...JOBS[sort], id: 'j' });
  expect([await poll(), await poll(2 * DAY), outcomes()]).toEqual([[`unseen ${key}`], [], []]);
});

test('removing a datastore ends the alert of its job and raises none, although the job is still listed', async () => {
  const { server, poll, run, key } = await withJob('pull');
  run({ error: 'EIO' });
  await poll();
  server.datastores.shift();
  expect([await poll(MINUTE), await poll()]).toEqual([[`unseen ${key}`], []]);
});

test('the end of maintenance counts for the jobs in the same poll', async () => {
  const { server, poll, run, outcomes } = await withJob('prune');
  run();
  server.datastore().setMaintenance('offline');
  await poll();
  await poll(2 * DAY);
  server.datastore().setMaintenance(undefined);
  run();
  expect([await poll(MINUTE), outcomes()]).toEqual([['ends pbs/vault/main/maintenance/offline'], ['good']]);
});

test.each([
  ['failed', { error: 'EIO' }, ''],
  ['late', {}, '/late'],
])('a %s job starts anew on a reinstalled server', async (_, options, suffix) => {
  const { poll, run, jobs, key, outcomes } = await withJob('pull');
  run(options);
  expect(await poll(2 * DAY)).toEqual([`opens ${key}${suffix}`]);
  jobs.remove('j');
  jobs.add({ ...JOBS.pull, id: 'j', schedule: 'daily' });
  expect([await poll(), await poll(), outcomes()]).toEqual([[`unseen ${key}${suffix}`], [], ['excused']]);
});
