import { expect, test } from 'vitest';
import { DAY, HOUR } from '../../../../../src/core/basics/time-units.ts';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { monitorBackupServer } from '../../monitored-backup-server.ts';

/** The token of a Backup Server gains and loses rights. */

const SYNC = 'pbs/vault/main/sync/s-1';
const RIGHTS = 'unanswered/rights/pbs/vault';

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

test('lost rights end no alert, and the lines on their card bring them back', async () => {
  const { server, watch, poll } = await monitorBackupServer();
  server.jobs.collectGarbage('main', { error: 'EIO' });
  server.datastore('main').fill(1);
  server.datastore('second').setDiskMissing(true);
  expect(await poll()).toHaveLength(3);
  server.access.revoke('/', 'bascule@pbs');
  expect([await poll(), await poll(), await poll()]).toEqual([[`opens ${RIGHTS}`], [], []]);
  server.access.run(watch.news.find(({ incident }) => incident === RIGHTS)!.advice!.shell!.join('\n'));
  expect(await poll()).toEqual([`ends ${RIGHTS}`]);
  expect(JSON.stringify(watch)).not.toContain(server.token.split(':')[1]);
});

test('a datastore under NoAccess is told from one that was removed', async () => {
  const { server, poll } = await monitorBackupServer();
  server.jobs.collectGarbage('second', { error: 'EIO' });
  await poll();
  server.access.grant('/datastore/second', 'NoAccess');
  expect([await poll(), await poll()]).toEqual([[`opens ${RIGHTS}`], []]);
  server.access.revoke('/datastore/second');
  server.datastores.pop();
  expect(await poll()).toEqual([`ends ${RIGHTS}`, 'unseen pbs/vault/second/gc']);
});

test('doctor says what a token for one namespace does not see, and its lines add that', async () => {
  const { server, doctor } = await monitorBackupServer();
  expect(await doctor()).toMatchObject([{ state: 'ok' }]);
  server.access.revoke();
  expect(await doctor()).toMatchObject([{ state: 'wrong' }]);
  server.access.grant('/datastore/main/off', 'Audit');
  const findings = await doctor();
  expect(findings.map(({ says }) => /lacks (\S+)/.exec(says)?.[1])).toEqual([
    'Sys.Audit',
    'Datastore.Audit',
    'Remote.Audit',
  ]);
  for (const { remedy } of findings) server.access.run(cardTextAsString(remedy!));
  expect(await doctor()).toMatchObject([{ state: 'ok' }]);
});

test.each(['offline', 'read-only'] as const)('%s maintenance is posted once after a day', async (mode) => {
  const { server, poll } = await monitorBackupServer();
  const key = `pbs/vault/second/maintenance/${mode}`;
  server.datastore('second').setMaintenance(mode, 'disk swap');
  expect([await poll(), await poll(23 * HOUR), await poll(), await poll()]).toEqual([[], [], [`opens ${key}`], []]);
  server.datastore('second').setMaintenance(undefined);
  expect(await poll()).toEqual([`ends ${key}`]);
});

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
