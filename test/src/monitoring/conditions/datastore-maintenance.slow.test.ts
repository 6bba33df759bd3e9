import { expect, test } from 'vitest';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import { describeNewsSubject } from '../../../../src/incidents/cards/group-card.ts';
import { PlainDetectorDriver } from '../detector-driver.ts';
import { monitorBackupServer } from '../monitored-backup-server.ts';
import { NOW } from '../sample-resources.ts';

test('a shared card names a datastore by its name, also once its maintenance has ended', () => {
  const watch = new PlainDetectorDriver();
  const sees = (row: object, at: number) =>
    watch.sees('/status/datastore-usage', [{ store: 'second', ...row }], NOW + at, { via: 'pbs:vault' });
  for (const at of [0, 90_000]) sees({ error: 'offline maintenance mode' }, at);
  for (const at of [90_060, 91_000]) sees({ total: 100, used: 1 }, at);
  expect(watch.news.map(describeNewsSubject)).toEqual(['second on vault', 'second on vault']);
});

test.each(['offline', 'read-only'] as const)('%s maintenance is posted once after a day', async (mode) => {
  const { server, poll } = await monitorBackupServer();
  const key = `pbs/vault/second/maintenance/${mode}`;
  server.datastore('second').setMaintenance(mode, 'disk swap');
  expect([await poll(), await poll(23 * HOUR), await poll(), await poll()]).toEqual([[], [], [`opens ${key}`], []]);
  server.datastore('second').setMaintenance(undefined);
  expect(await poll()).toEqual([`ends ${key}`]);
});
