import { expect, test } from 'vitest';
import { monitorBackupServer } from '../monitored-backup-server.ts';

const RIGHTS = 'unanswered/rights/pbs/vault';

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
