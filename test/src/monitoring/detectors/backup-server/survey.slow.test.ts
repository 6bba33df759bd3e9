import { expect, test } from 'vitest';
import { HOUR } from '../../../../../src/core/basics/time-units.ts';
import { monitorBackupServer } from '../../monitored-backup-server.ts';

test('all backups are listed once a day, and as soon as lost rights are back', async () => {
  const { server, poll, read } = await monitorBackupServer();
  async function lists(after = HOUR) {
    read.mockClear();
    await poll(after);
    return read.mock.calls.filter(([endpoint]) => endpoint.endsWith('/snapshots')).length;
  }
  expect([await lists(), await lists(23 * HOUR), await lists()]).toEqual([2, 0, 2]);
  server.access.grant('/datastore/second', 'NoAccess');
  expect(await lists()).toBe(0);
  server.access.revoke('/datastore/second');
  expect([await lists(), await lists()]).toEqual([1, 0]);
});

test('a list of all backups that fails is asked again each hour, and posted until it is answered', async () => {
  const { poll, spoil } = await monitorBackupServer({ withCluster: true });
  spoil('/admin/datastore/main/snapshots');
  expect([await poll(), await poll(), await poll()]).toEqual([[], [], ['opens unanswered/pbs']]);
  spoil(undefined);
  expect(await poll()).toEqual(['ends unanswered/pbs']);
});
