import { describe, expect, test } from 'vitest';
import { DAY, HOUR } from '../../../../../src/core/basics/time-units.ts';
import { gistOf, PlainDetectorDriver } from '../../detector-driver.ts';
import { recorded, taskOfLog, VAULT } from './recorded-answers.ts';
import { JOBS, withJob } from './scheduled-job.ts';

describe.each(Object.keys(JOBS) as (keyof typeof JOBS)[])('a daily job (%s)', (sort) => {
  test('that is no longer started is posted after 26 hours, and only a success ends that', async () => {
    const { poll, run, jobs, outcomes, late } = await withJob(sort);
    run();
    expect([await poll(25 * HOUR), outcomes()]).toEqual([[], ['good']]);
    expect([await poll(), outcomes()]).toEqual([[`opens ${late}`], ['bad: it was not started on schedule']]);
    const task = run({ ends: 'never' });
    expect([await poll(), outcomes()]).toEqual([[], ['bad: it has not succeeded again yet']]);
    jobs.end(task);
    expect([await poll(), outcomes()]).toEqual([[`ends ${late}`], ['good']]);
  });

  test('that has hung for a week is posted at the first look', async () => {
    const { poll, run, watch, outcomes, late } = await withJob(sort);
    run({ ends: 'never', seconds: 7 * DAY });
    expect([await poll(), outcomes()]).toEqual([[`opens ${late}`], ['bad: its run hangs']]);
    expect(watch.news[0]?.facts).toMatchObject({ isFromBefore: true });
  });
});

test('a late run is posted after six silent hours, and stopping it does not end that', async () => {
  const { poll, run, jobs, watch, outcomes, key, late } = await withJob('push');
  run();
  await poll(DAY);
  const task = run({ ends: 'never' });
  expect([await poll(), outcomes()]).toEqual([[], ['good']]);
  expect([await poll(4 * HOUR), outcomes()]).toEqual([[], ['excused']]);
  expect(await poll()).toEqual([`opens ${late}`]);
  expect(watch.news.at(-1)?.text).toMatch(/running since Sat 12 Dec 14:40.*\nLast successful run: Fri 11 Dec 14:40/);
  jobs.end(task, 'aborted');
  expect(await poll()).toEqual([`opens ${key}`]);
  run();
  expect(await poll()).toEqual([`ends ${key}`, `ends ${late}`]);
});

test('a garbage collection that failed long ago is posted with its error', async () => {
  const { poll, run, watch, late } = await withJob('gc', 'monthly');
  run({ seconds: DAY });
  run({ error: 'EIO', seconds: -1 });
  expect(await poll(9 * DAY)).toEqual([`opens ${late}`]);
  expect(watch.news.at(-1)?.text).toMatch(/^Garbage collection FAILED.*\nEIO/);
});

test('a late job stays open while it is hidden, and is no longer seen once it has no schedule', async () => {
  const { poll, run, server, jobs, outcomes, late } = await withJob('pull', 'hourly');
  run();
  expect([await poll(2 * HOUR), await poll()]).toEqual([[], [`opens ${late}`]]);
  server.access.grant('/remote/far', 'NoAccess');
  expect(await poll()).toEqual([]);
  server.access.revoke('/remote/far');
  jobs.add({ ...JOBS.pull, id: 'j' });
  expect([await poll(), outcomes()]).toEqual([[`unseen ${late}`], []]);
});

test('a sync that sees no groups is posted once, until it sees some', async () => {
  const { poll, run, late } = await withJob('pull');
  const after = (seesNoGroups: boolean) => run({ seesNoGroups }) && poll();
  expect([await after(true), await after(true), await after(false)]).toEqual([[`opens ${late}`], [], [`ends ${late}`]]);
});

test('a pull that has run for a week is posted, although the list of tasks leaves it out', () => {
  const watch = new PlainDetectorDriver();
  for (const at of [1_799_274_000, 1_799_274_600])
    for (const { endpoint, data } of ['tasks-sync', 'sync-jobs'].map((list) => recorded(`${list}-running-for-a-week`)))
      watch.sees(endpoint, data, at, VAULT);
  expect(gistOf(watch.news)).toEqual(['backup-server-job-late error opens']);
  expect(watch.news[0]?.text).toMatch(/^Sync HANGS: datastore copy from offsite\/main\n.*since Thu 31 Dec 10:18/);
});

test('a pull that succeeds without seeing any group is posted', () => {
  const { watch, upid, at } = taskOfLog('log-pull-sees-no-groups', 'OK');
  const { endpoint, data } = recorded('log-pull-sees-no-groups');
  const [job] = recorded('sync-jobs-running-for-a-week').data;
  const row = { ...job, 'last-run-upid': upid, 'last-run-state': 'OK', 'last-run-endtime': at };
  expect(watch.sees('/admin/sync?sync-direction=all', [row], at, VAULT)).toEqual([]);
  expect(watch.sees(endpoint, data, at, VAULT)[0]?.text).toMatch(/^Sync copies NOTHING: datastore copy/);
});
