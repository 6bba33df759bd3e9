import { expect, test } from 'vitest';
import { summarizeOutcomes } from '../../../../../src/core/alerts/outcome-text.ts';
import { DAY, HOUR, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { outcomesIn } from '../../../../../src/monitoring/outcomes.ts';
import { withJob } from './scheduled-job.ts';

test.each(['pull', 'verify'] as const)('a first %s whose log grows is excused for a week', async (sort) => {
  const { poll, run, jobs, outcomes, late } = await withJob(sort);
  const task = run({ ends: 'never' });
  for (let round = 0; round < 8; round++) {
    expect([await poll(20 * HOUR), outcomes()]).toEqual([[], ['excused']]);
    jobs.log(task, `percentage done: ${round}.00%`);
  }
  expect([await poll(8 * HOUR), outcomes()]).toEqual([[`opens ${late}`], ['bad: its run does not finish']]);
});

test('a long log is read to its end before its task is said to hang', async () => {
  const { poll, run, jobs, now } = await withJob('verify');
  const task = run({ ends: 'never', seconds: 3 * DAY });
  for (let line = 0; line < 6000; line++) jobs.log(task, 'check root.pxar.didx', now() - 3 * DAY);
  jobs.log(task, 'percentage done: 80.00%');
  expect([await poll(MINUTE), await poll(MINUTE), await poll()]).toEqual([[], [], []]);
});

test('without RemoteAudit a sync is unknown, and is still posted when it hangs', async () => {
  const { poll, run, server, outcomes, late } = await withJob('pull');
  server.access.revoke('/remote');
  run();
  expect([await poll(), outcomes()]).toEqual([[], ['unknown']]);
  run({ ends: 'never' });
  expect(await poll(5 * DAY)).toEqual([`opens ${late}`]);
});

test('a new job is excused until its first run is two hours late', async () => {
  const { poll, jobs, now, outcomes, late } = await withJob('verify');
  jobs.add({ kind: 'verify', id: 'j', schedule: '18:00', createdAt: now() });
  expect([await poll(5 * HOUR), outcomes()]).toEqual([[], ['excused']]);
  expect(await poll()).toEqual([`opens ${late}`]);
});

test('a garbage collection that never begins is posted, although its next run moves on', async () => {
  const { poll, late } = await withJob('gc');
  expect([await poll(), await poll(3 * DAY), await poll(DAY)]).toEqual([[], [], [`opens ${late}`]]);
});

test('a job of a server that is away is unknown, and gets time to start when the server is back', async () => {
  const { poll, run, server, outcomes } = await withJob('verify');
  run();
  await poll();
  await server.switchLine(false);
  await poll(2 * DAY);
  expect(outcomes()).toEqual(['unknown']);
  await server.switchLine(true);
  expect((await poll(MINUTE)).filter((change) => change.endsWith('/late'))).toEqual([]);
});

test('maintenance excuses a job for a day, and then its own alert covers it', async () => {
  const { poll, run, server, outcomes } = await withJob('prune', 'hourly');
  run();
  server.datastore().setMaintenance('read-only');
  expect([await poll(), await poll(5 * HOUR), outcomes()]).toEqual([[], [], ['excused']]);
  expect(await poll(DAY)).toEqual(['opens pbs/vault/main/maintenance/read-only']);
  expect(outcomes()).toEqual(['bad: its datastore is in maintenance mode']);
});

test.each(['prune', 'verify', 'gc'] as const)('a %s job is due only while its datastore is mounted', async (sort) => {
  const { poll, run, server, outcomes, late } = await withJob(sort);
  run();
  server.datastore().setMounted(false);
  expect([await poll(3 * DAY), outcomes()]).toEqual([[], []]);
  server.datastore().setMounted(true);
  expect([await poll(), await poll(26 * HOUR)]).toEqual([[], [`opens ${late}`]]);
  server.datastore().setMounted(false);
  expect([await poll(), outcomes()]).toEqual([[`unseen ${late}`], []]);
});

test('a sync that fails because its datastore is not mounted says so', async () => {
  const { poll, run, server, watch, key } = await withJob('pull');
  server.datastore().setMounted(false);
  run();
  expect(await poll()).toEqual([`opens ${key}`]);
  expect(watch.news.at(-1)?.text).toContain('is not mounted');
});

test('a verification that finds no group is posted only if its datastore had backups', async () => {
  const { poll, run, jobs, server, late } = await withJob('verify');
  const volumes: object[] = [];
  const client = {
    world: { volumes, foreignVolumes: new Map(), otherGroupOwners: new Map() },
    storage: { id: 'pbs', place: { namespace: 'a' } },
  };
  server.datastore().serve(client as never);
  jobs.add({ kind: 'verify', id: 'j', schedule: 'daily', maxDepth: 0 });
  run();
  volumes.push({
    storage: 'pbs',
    volid: 'pbs:backup/vm/7/1',
    vmid: 7,
    format: 'pbs-vm',
    ctime: 1e9,
    size: 1,
    config: '',
  });
  expect(await poll()).toEqual([]);
  expect(run() && (await poll())).toEqual([`opens ${late}`]);
  jobs.add({ kind: 'verify', id: 'j', schedule: 'daily' });
  expect(run() && (await poll())).toEqual([`ends ${late}`]);
});

test('a disk that is synced when it is plugged in is named while it is away, with its last success', async () => {
  const { poll, run, jobs, server, watch, now } = await withJob('local');
  jobs.add({ kind: 'sync', id: 'j', remoteStore: 'second', runOnMount: true });
  run();
  server.datastore().setMounted(false);
  expect(await poll(14 * DAY)).toEqual([]);
  const ofJobs = outcomesIn(watch.memory, now()).filter(({ backupServer }) => backupServer);
  expect(summarizeOutcomes(ofJobs, { now: 0, zone: 'UTC' }).uncompared.map(cardTextAsString)).toEqual([
    'The copy of sync job j on vault was not compared with its source: datastore main is not mounted. Last success: Fri 11 Dec 14:40 UTC.',
  ]);
});
