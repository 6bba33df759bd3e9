import { describe, expect, test } from 'vitest';
import { DAY, HOUR, MINUTE } from '../../../../../src/core/basics/time-units.ts';
import { longestPauseBetweenRuns } from '../../../../../src/core/pve/calendar-event.ts';
import { pbsDetector } from '../../../../../src/monitoring/detectors/backup-server/index.ts';
import { pbsSurveyToAsk } from '../../../../../src/monitoring/detectors/backup-server/survey.ts';
import { memoryOf } from '../../../../../src/monitoring/detectors/detector-list.ts';
import { PlainDetectorDriver } from '../../detector-driver.ts';
import { monitorBackupServer } from '../../monitored-backup-server.ts';

/** Has each job of a Backup Server succeeded as recently as its schedule promises? */

const JOBS = {
  pull: { kind: 'sync', remote: 'far' },
  push: { kind: 'sync', remote: 'far', direction: 'push' },
  local: { kind: 'sync', remoteStore: 'second' },
  verify: { kind: 'verify' },
  prune: { kind: 'prune' },
  gc: undefined,
} as const;

async function withJob(sort: keyof typeof JOBS, schedule = 'daily') {
  const site = await monitorBackupServer();
  const { jobs } = site.server;
  const spec = JOBS[sort];
  if (spec) jobs.add({ ...spec, id: 'j', schedule });
  else site.server.datastore().gcSchedule = schedule;
  const run = (options?: Parameters<typeof jobs.run>[1]) =>
    (spec ? jobs.run('j', options) : jobs.collectGarbage('main', options))!;
  const key = `pbs/vault/main/${spec ? `${spec.kind}/j` : 'gc'}`;
  return { ...site, jobs, run, key, late: `${key}/late` };
}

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

test.each([false, true])(
  'a push that meets a backup in use is posted only if the next run fails too (labels: %s)',
  async (hasLabels) => {
    const { poll, run, outcomes, key } = await withJob('push');
    const after = async (failedGroups: string[]) => {
      run({ failedGroups, hasLabels });
      return [...(await poll()), ...outcomes()];
    };
    expect([await after(['ct/101']), await after([]), await after(['ct/101'])]).toEqual([
      ['excused'],
      ['good'],
      ['excused'],
    ]);
    expect(await after(['ct/101'])).toEqual([`opens ${key}`, 'bad: its last run failed']);
  },
);

test.each([
  [
    ['[ct/1]: Encountered errors: no space', '[ct/2]: done', '[ct/1]: Failed to push group ct/1 to remote!'],
    /1 failed - no space\nNext/,
  ],
  [['[ct/1]: upload rejected: quota', '[ct/1]: Failed to push group ct/1 to remote!'], /upload rejected: quota/],
  [['sync snapshot vm/1 failed: bad key', 'sync done', 'error: vm/2 is too new'], /bad key\nerror: vm\/2 is too new/],
])('a failed sync quotes the errors of the log %j', async (lines, quote) => {
  const { poll, run, jobs, watch } = await withJob('push');
  const task = run({ ends: 'never' });
  for (const line of lines) jobs.log(task, line);
  jobs.end(task, 'not all groups were copied');
  await poll();
  expect(watch.news.at(-1)?.text).toMatch(quote);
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

test('a sync that sees no groups is posted once, until it sees some', async () => {
  const { poll, run, late } = await withJob('pull');
  const after = (seesNoGroups: boolean) => run({ seesNoGroups }) && poll();
  expect([await after(true), await after(true), await after(false)]).toEqual([[`opens ${late}`], [], [`ends ${late}`]]);
});

describe('the target of a pull that succeeds', () => {
  const NOW = 1_797_000_000;
  const LIST = '/admin/datastore/copy/snapshots';
  const backups = (daysAgo: readonly number[], owner = 'root@pam') =>
    daysAgo.map((days) => ({ 'backup-time': NOW - days * DAY, owner, size: 1 }));
  const week = (newest: number) => [0, 1, 2, 3, 4, 5, 6, 7].map((days) => newest + days);

  function pulls(watch: PlainDetectorDriver, at: number, settings = {}) {
    const upid = `UPID:pbs1:00000001:00000001:00000001:${at.toString(16)}:syncjob:far\\x3amain\\x3acopy\\x3a\\x3as:root@pam:`;
    const last = { 'last-run-upid': upid, 'last-run-state': 'OK', 'last-run-endtime': at };
    const job = { id: 's', store: 'copy', remote: 'far', schedule: 'daily', ...last, ...settings };
    return watch.sees('/admin/sync?sync-direction=all', [job], at, { via: 'pbs:vault' });
  }
  function lists(watch: PlainDetectorDriver, rows: readonly object[], at: number) {
    watch.sees('/admin/datastore/copy/namespace', [{ ns: '' }], at, { via: 'pbs:vault' });
    return watch.sees(LIST, rows, at, { via: 'pbs:vault' }).map(({ phase }) => phase);
  }

  test.each([
    ['nightly backups up to last night', backups(week(0.3)), []],
    ['nightly backups that ended the night before', backups(week(1.3)), ['opens']],
    ['weekly backups', backups([6, 13, 20]), []],
    ['weekly backups that have ended', backups([8, 15, 22]), ['opens']],
    ['monthly backups', backups([25, 55]), []],
    ['backups of working days, on a Monday', backups([2.3, 3.3, 4.3, 5.3, 6.3, 9.3]), []],
    ['old copies beside new backups of its own', [...backups(week(4)), ...backups(week(0), 'pve@pbs')], ['opens']],
  ])('holds %s', (_, rows, phases) => {
    const watch = new PlainDetectorDriver();
    pulls(watch, NOW);
    expect(lists(watch, rows, NOW)).toEqual(phases);
  });

  test.each([
    [1, 24],
    [7, 30],
  ])('with verified-only and a verification every %i days until day 21, is old on day %i', (every, expected) => {
    const watch = new PlainDetectorDriver();
    for (let day = 0; day <= 31; day++) {
      const verifiedOn = Math.min(21, day - (day % every));
      pulls(watch, NOW + day * DAY, { 'verified-only': true });
      lists(watch, backups(week(1.5 - verifiedOn)), NOW + day * DAY);
    }
    const alerts = watch.news.filter(({ phase }) => phase !== 'note');
    expect(alerts.map(({ phase, at = 0 }) => [phase, (at - NOW) / DAY])).toEqual([['opens', expected]]);
  });

  test('is listed again before it is called old, and new backups end its alert', () => {
    const watch = new PlainDetectorDriver();
    const world = { datastores: { 'pbs:vault': ['copy'] } };
    pulls(watch, NOW - 2 * HOUR);
    expect(lists(watch, backups(week(1.3)), NOW - 2 * HOUR)).toEqual([]);
    expect(pulls(watch, NOW)).toEqual([]);
    expect(pbsSurveyToAsk(memoryOf(watch.memory.parts, pbsDetector), world, 'vault', NOW)).toContain(LIST);
    expect(lists(watch, backups(week(1.3)), NOW)).toEqual(['opens']);
    expect(pulls(watch, NOW + HOUR)).toEqual([]);
    expect(lists(watch, backups(week(0.3)), NOW + HOUR)).toEqual(['ends']);
    expect(lists(watch, [], NOW + 2 * HOUR)).toEqual(['opens']);
  });
});

test.each([
  ['hourly', HOUR],
  ['*/15', 15 * MINUTE],
  ['8..17:00', 15 * HOUR],
  ['05:00', DAY],
  ['mon..fri *:00', 3 * DAY],
])('the schedule %s pauses for at most %i seconds', (schedule, pause) => {
  expect(longestPauseBetweenRuns(schedule)).toBe(pause);
});
