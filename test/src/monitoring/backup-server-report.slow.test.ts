import { expect, test } from 'vitest';
import { DAY } from '../../../src/core/basics/time-units.ts';
import { backupServersIn } from '../../../src/monitoring/backup-server-report.ts';
import { monitorBackupServer } from './monitored-backup-server.ts';

async function monitored() {
  const { server, poll, watch, now } = await monitorBackupServer();
  const limits = { ...watch.limits, systems: { ...watch.limits.systems, pbsServers: ['vault'] } };
  async function report(after?: number) {
    await poll(after);
    const [vault] = backupServersIn(watch.memory, limits).servers;
    return { ...vault, main: vault?.datastores.find(({ name }) => name === 'main') };
  }
  return { server, report, now };
}

test('each job has its last result and next run, until it is removed', async () => {
  const { server, report, now } = await monitored();
  server.jobs.add({ kind: 'verify', id: 'v', schedule: 'daily' });
  server.jobs.add({ kind: 'prune', id: 'p' });
  server.jobs.run('v', { error: 'disk on fire' });
  server.jobs.collectGarbage('main');
  const at = now();
  const { main, seesAllDatastores } = await report();
  expect([seesAllDatastores, main?.unknownJobs]).toEqual([true, []]);
  expect(main?.jobs.toSorted((a, b) => a.type.localeCompare(b.type))).toMatchObject([
    { type: 'gc', last: { result: 'ok' }, next: 'unscheduled' },
    { type: 'prune', id: 'p', last: { result: 'never' }, next: expect.any(Number) },
    { type: 'verify', id: 'v', last: { result: 'failed' }, next: expect.toSatisfy((next: number) => next > at) },
  ]);
  server.jobs.remove('v');
  expect((await report()).main?.jobs.map(({ type }) => type)).not.toContain('verify');
});

test('what the token cannot see, or the server cannot open, is unknown', async () => {
  const { server, report } = await monitored();
  await report();
  server.access.grant('/remote', 'NoAccess');
  expect((await report()).main?.unknownJobs).toEqual(['sync']);
  server.datastore('main').setMaintenance('offline');
  expect((await report()).main?.state).toBe('closed');
  server.access.grant('/datastore/main', 'NoAccess');
  expect((await report()).main).toMatchObject({ state: 'hidden', unknownJobs: ['verify', 'prune', 'sync', 'gc'] });
});

test('a datastore gets a forecast after three days, however far off it is', async () => {
  const { server, report } = await monitored();
  const forecasts: unknown[] = [];
  for (const share of [0.1, 0.11, 0.12, 0.13, 0.14]) {
    server.datastore('main').fill(share);
    forecasts.push((await report(DAY)).main?.room?.fullIn);
  }
  expect(forecasts[0]).toBeUndefined();
  expect(Number(forecasts.at(-1)) / DAY).toBeCloseTo(86, -1);
});
