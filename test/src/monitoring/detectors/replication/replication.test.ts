import { describe, expect, test } from 'vitest';
import { findReplicationCause, replicationAdvice } from '../../../../../src/core/pve/replication-cause.ts';
import {
  isRealSyncTime,
  replicationHealth,
  replicationQueueOf,
} from '../../../../../src/core/pve/replication-health.ts';
import { replicationJobFrom, replicationStateFrom } from '../../../../../src/core/pve/replication-jobs.ts';
import { followUpEndpoints } from '../../../../../src/monitoring/detectors/detector-list.ts';
import { readPolledReplicationJobs } from '../../../../../src/monitoring/detectors/replication/job.ts';
import { answers, DetectorDriver, gistOf, recordings } from '../../detector-driver.ts';
import { powerLoss, three } from '../../node-timelines.ts';
import { T0 } from '../../timeline.ts';

const NOW = 1_795_000_000;
const row = (more: object = {}) => ({
  id: '103-0',
  type: 'local',
  guest: 103,
  jobnum: 0,
  source: 'ovh2',
  target: 'ovh3',
  schedule: '*/5',
  vmtype: 'lxc',
  last_sync: NOW - 100,
  last_try: NOW - 100,
  next_sync: NOW + 200,
  fail_count: 0,
  duration: 4.2,
  ...more,
});
const LIST = '/nodes/ovh2/replication';
const CONFIG = '/cluster/replication';
const failing = (count: number, at: number, error = 'command failed: exit code 1') =>
  row({ fail_count: count, last_sync: NOW - 100, last_try: at - 10, next_sync: at + 300, error });

describe('a replication job', () => {
  test.each([
    ['runs again', LIST, [row({ last_sync: NOW + 1000, next_sync: NOW + 1500 })], undefined],
    ['is disabled', LIST, [{ ...failing(3, NOW + 900), disable: 1 }], true],
    ['is removed', CONFIG, [], true],
  ])('that failed and %s is resolved only if it has run', (_, endpoint, data, unseen) => {
    const watch = new DetectorDriver();
    watch.sees(LIST, [failing(3, NOW + 900)], NOW + 900);
    const ends = [1100, 1160].flatMap((after) => watch.sees(endpoint, data, NOW + after));
    expect(ends.map((one) => [one.phase, one.unseen])).toEqual([['ends', unseen]]);
  });

  test('shares its cause with those that fail for the same reason', () => {
    const full = failing(3, NOW + 900, 'cannot receive: out of space');
    const jobs = [full, { ...full, id: '104-0', guest: 104 }, { ...full, id: '105-0', guest: 105, target: 'ovh1' }];
    expect(new DetectorDriver().sees(LIST, jobs, NOW + 900).map(({ cause }) => cause)).toEqual(
      ['ovh3', 'ovh3', 'ovh1'].map((node) => `replication/out of space on ${node}`),
    );
  });

  test('that could not run while nothing ran is not late, unless it stays so', () => {
    const watch = new DetectorDriver();
    watch.sees(LIST, [row()], NOW);
    const due = row({ next_sync: NOW + 60 });
    expect(watch.sees(LIST, [due], NOW + 600)).toEqual([]);
    expect(watch.sees(LIST, [due], NOW + 660)).toEqual([]);
    expect(gistOf(watch.sees(LIST, [due], NOW + 720))).toEqual(['replication-overdue warning opens']);
  });

  test('that is tried again has its log read only when that try has ended', () => {
    const watch = new DetectorDriver();
    const log = `${LIST}/103-0/log?limit=0`;
    watch.sees(LIST, [{ ...failing(1, NOW), pid: 4711 }], NOW);
    expect(followUpEndpoints(watch.memory.parts, NOW + 1)).not.toContain(log);
    watch.sees(LIST, [failing(2, NOW)], NOW + 60);
    expect(followUpEndpoints(watch.memory.parts, NOW + 61)).toContain(log);
  });

  test('that has turned round is reported, and leaves the fate of the old disks to the outage’s card', () => {
    const watch = new DetectorDriver();
    const second = { id: '103-1', jobnum: 1 };
    watch.sees(LIST, [row(), row({ ...second, target: 'ovh1' })], NOW);
    const turned = { source: 'ovh3', last_sync: 0 };
    const news = watch.sees(
      '/nodes/ovh3/replication',
      [row({ ...turned, target: 'ovh2' }), row({ ...turned, ...second, target: 'ovh1' })],
      NOW + 60,
    );
    expect(news.map(({ text }) => text)).toEqual([
      'Replication now runs from ovh3 to ovh2: 103-0',
      'Replication now runs from ovh3 to ovh1: 103-1',
    ]);
  });

  test('that leaves a node in maintenance with its guest is no failover', () => {
    const watch = new DetectorDriver();
    const line = three().until(60).node('ovh2', { mode: 'maintenance', state: 'maintenance' }).until(80);
    line.service('ct:103', { node: 'ovh3', left: 'ovh2' });
    Object.assign(line.jobs['103-0']!, { source: 'ovh3', target: 'ovh2' });
    for (const { endpoint, data, at, ...more } of line.until(180).observations) watch.sees(endpoint, data, at, more);
    expect(watch.news.find(({ kind }) => kind === 'replication-direction-switched')).toMatchObject({
      severity: 'info',
      text: 'Replication now runs from ovh3 to ovh2: 103-0\nThe guest was moved.',
      facts: { cause: 'planned migration' },
    });
  });

  test('that has never run when its guest is moved is no failover either', () => {
    const watch = new DetectorDriver();
    const never = { last_sync: 0, last_try: 0, next_sync: 300 };
    watch.sees(LIST, [row(never)], NOW);
    const [moved] = watch.sees('/nodes/ovh1/replication', [row({ ...never, source: 'ovh1' })], NOW + 60);
    expect(moved).toMatchObject({ kind: 'replication-direction-switched', facts: { cause: 'planned migration' } });
  });

  test('runs from the node that lists it, also when its row does not say so', () => {
    const watch = new DetectorDriver();
    watch.sees(LIST, [row({ source: undefined })], NOW);
    const [moved] = watch.sees('/nodes/ovh3/replication', [row({ source: undefined, target: 'ovh2' })], NOW + 60);
    expect(moved).toMatchObject({ kind: 'replication-direction-switched', from: 'ovh2', to: 'ovh3' });
  });

  test('that waits for the others of its node is not late', () => {
    const watch = new DetectorDriver();
    const jobs = [103, 104, 105, 106].map((vmid) => row({ id: `${vmid}-0`, guest: vmid, duration: 90 }));
    for (let at = NOW; at <= NOW + 1200; at += 60) watch.sees(LIST, jobs, at);
    expect(watch.news).toEqual([]);
    expect(gistOf(watch.sees(LIST, jobs, NOW + 1260))).toContain('replication-overdue warning opens');
  });

  test('that was switched on again has until its next run', () => {
    const watch = new DetectorDriver();
    for (let at = NOW; at <= NOW + 1800; at += 60) watch.sees(LIST, [row({ disable: 1 })], at);
    expect(watch.sees(LIST, [row()], NOW + 1860)).toEqual([]);
    expect(watch.sees(LIST, [row()], NOW + 1920)).toEqual([]);
    expect(gistOf(watch.sees(LIST, [row()], NOW + 1980))).toEqual(['replication-overdue warning opens']);
  });

  test('that misses once or twice is for the digest; at the third miss it is an incident, once, with its cause', () => {
    const watch = new DetectorDriver();
    watch.sees(LIST, [row()], NOW);
    watch.sees(LIST, [failing(1, NOW + 60)], NOW + 60);
    expect(followUpEndpoints(watch.memory.parts, NOW + 61)).toContain('/nodes/ovh2/replication/103-0/log?limit=0');
    watch.sees('/nodes/ovh2/replication/103-0/log?limit=0', null, NOW + 62, { status: 403 });
    expect(followUpEndpoints(watch.memory.parts, NOW + 63)).toEqual([]);
    watch.sees(LIST, [failing(2, NOW + 120)], NOW + 120);
    expect(gistOf(watch.news)).toEqual(['replication-failed error note']);
    const third = failing(3, NOW + 180);
    const [told] = watch.sees(LIST, [third], NOW + 180);
    expect(told).toMatchObject({
      kind: 'replication-failed',
      severity: 'error',
      phase: 'opens',
      facts: { failCount: 3, exposureSeconds: 280 },
    });
    const log = [
      { n: 1, t: '2026-11-13 09:45:04 103-0: start replication job' },
      { n: 2, t: '2026-11-13 09:45:05 103-0: cannot receive incremental stream: out of space' },
    ];
    expect(watch.sees('/nodes/ovh2/replication/103-0/log?limit=0', log, NOW + 190)).toMatchObject([
      { phase: 'goes-on', facts: { rootCause: 'out of space on ovh3' } },
    ]);
    for (let at = NOW + 240; at < NOW + 2000; at += 60) watch.sees(LIST, [{ ...third, fail_count: 4 }], at);
    // The error of the next try says less than the log of this one, which is not forgotten meanwhile.
    const next = { ...third, fail_count: 5, last_try: NOW + 2000, error: "command 'ssh x' failed: exit code 255" };
    for (let at = NOW + 2000; at < NOW + 3000; at += 60) watch.sees(LIST, [next], at);
    expect(watch.news).toHaveLength(3);
    expect(
      gistOf(
        watch.sees(LIST, [row({ last_sync: NOW + 3000, last_try: NOW + 3000, next_sync: NOW + 3300 })], NOW + 3060),
      ),
    ).toEqual(['replication-recovered info ends']);
  });

  test('that has missed for a quarter of an hour is an incident however rarely it is tried', () => {
    const watch = new DetectorDriver();
    watch.sees(LIST, [row()], NOW);
    watch.sees(LIST, [failing(1, NOW + 60)], NOW + 60);
    expect(gistOf(watch.sees(LIST, [failing(1, NOW + 60)], NOW + 820))).toEqual(['replication-failed error opens']);
  });

  test('that is late is told once, and a job of 1970 never', () => {
    const watch = new DetectorDriver();
    watch.sees(
      LIST,
      [row(), row({ id: '115-0', last_sync: 0, last_try: 0, next_sync: 77_400, schedule: '22:30' })],
      NOW,
    );
    for (let at = NOW + 60; at <= NOW + 1200; at += 60)
      watch.sees(LIST, [row(), row({ id: '115-0', last_sync: '0', last_try: '0', next_sync: '300' })], at);
    expect(gistOf(watch.news)).toEqual(['replication-overdue warning opens']);
    expect(JSON.stringify(watch.news)).not.toContain('1970');
  });

  test('that was disabled or is being removed is neither late nor failing', () => {
    const watch = new DetectorDriver();
    watch.sees(CONFIG, [{ id: '103-0' }, { id: '104-0' }], NOW - 60);
    const rows = [
      row({ disable: 1, fail_count: 5, next_sync: NOW - 9000 }),
      row({ id: '104-0', remove_job: 'full', next_sync: 1 }),
    ];
    for (let at = NOW; at < NOW + 7200; at += 300) watch.sees(LIST, rows, at);
    expect(watch.news).toEqual([]);
    expect(gistOf(watch.sees(CONFIG, [{ id: '103-0' }], NOW + 7300))).toEqual(['replication-job-removed info note']);
  });

  test('is not gone because one list was empty', () => {
    const watch = new DetectorDriver();
    watch.sees(LIST, [row()], NOW);
    watch.sees(CONFIG, [], NOW + 60);
    watch.sees(CONFIG, [{ id: '103-0' }], NOW + 120);
    watch.sees(CONFIG, [], NOW + 180);
    expect(watch.news).toEqual([]);
    expect(gistOf(watch.sees(CONFIG, [], NOW + 240))).toEqual(['replication-job-removed info note']);
  });

  test('that never ran is told after a while', () => {
    const watch = new DetectorDriver();
    watch.sees(CONFIG, [{ id: '103-0' }], NOW - 10);
    const never = row({ last_sync: 0, last_try: 0, next_sync: 300 });
    expect(gistOf(watch.sees(LIST, [never], NOW))).toEqual(['replication-job-created info note']);
    for (let at = NOW + 60; at < NOW + 7200; at += 600) watch.sees(LIST, [never], at);
    expect(gistOf(watch.sees(LIST, [never], NOW + 7300))).toEqual(['replication-never-run warning opens']);
    expect(watch.news).toHaveLength(2);
  });

  test('of a webhook waits like a polled one, and its incident ends with the poll', () => {
    const watch = new DetectorDriver();
    const mail = (count: number, at: number) =>
      JSON.stringify({
        severity: 'error',
        timestamp: at,
        title: "Replication Job: '103-0' failed ",
        message:
          "Replication job '103-0' with target 'ovh3' and schedule '*/5' failed!\n\n" +
          `Last successful sync: 2026-11-13 09:30:04\nNext sync try: ERROR\nFailure count: ${count}\n\nError:\n` +
          `command 'x -base __replicate_103-0_${NOW - 100}__ | /usr/bin/ssh root@10.0.0.3 -- pvesm import' failed: exit code 255\n`,
        fields: { type: 'replication', 'job-id': '103-0', hostname: 'ovh2' },
      });
    const hook = '/hooks/pve/off';
    expect(gistOf(watch.sees(hook, mail(1, NOW), NOW))).toEqual(['replication-failed error note']);
    expect(watch.sees(hook, mail(3, NOW + 700), NOW + 700)).toMatchObject([
      {
        phase: 'opens',
        facts: {
          failCount: 3,
          lastSync: NOW - 100,
          exposureSeconds: 800,
          rootCause: 'command over SSH to ovh3 failed',
        },
      },
    ]);
    watch.sees(hook, mail(3, NOW + 700), NOW + 701);
    expect(
      watch.sees(LIST, [row({ last_sync: NOW + 800, last_try: NOW + 800, next_sync: NOW + 1100 })], NOW + 810),
    ).toMatchObject([{ kind: 'replication-recovered', phase: 'ends' }]);
    expect(watch.news).toHaveLength(3);
  });

  test.each([
    ['Europe/Paris', '2026-11-18 12:00:00', NOW - 400],
    ['America/New_York', '2026-11-18 06:00:00', NOW - 400],
    ['Europe/Paris', '2026-10-25 02:50:00', 1_792_893_000],
    [undefined, '2026-11-18 12:00:00', undefined],
  ])('whose mail names a time in %s (%s) was last good then', (zone, time, lastSync) => {
    const at = (lastSync ?? NOW) + 480;
    const mail = {
      timestamp: at,
      title: "Replication Job: '103-0' failed ",
      message: `Replication job '103-0' with target 'ovh3' failed!\n\nLast successful sync: ${time}\nFailure count: 3\n\nError:\ngot timeout\n`,
      fields: { type: 'replication', 'job-id': '103-0', hostname: 'ovh2' },
    };
    const [failed] = new DetectorDriver().sees('/hooks/pve/off', JSON.stringify(mail), at, zone ? { zone } : {});
    expect(failed!.facts?.lastSync).toBe(lastSync);
  });

  const neverSynced = (target: string, hostname: string, error: string) =>
    JSON.stringify({
      severity: 'error',
      timestamp: T0 + 250,
      title: "Replication Job: '103-0' failed ",
      message:
        `Replication job '103-0' with target '${target}' and schedule '*/5' failed!\n\n` +
        `Last successful sync: 1970-01-01 01:00:00\nNext sync try: ERROR\nFailure count: 1\n\nError:\n${error}\n\n`,
      fields: { type: 'replication', 'job-id': '103-0', hostname },
    });
  const unreachable = "command '/usr/bin/ssh root@10.0.0.2 -- pvesr prepare-local-job 103-0' failed: exit code 255";

  test('whose new target is the dead node is part of that node’s thread, also in the mail that says 1970', () => {
    const watch = new DetectorDriver();
    const { observations } = powerLoss(three());
    for (const { endpoint, data, at, ...more } of observations.filter(({ at }) => at < T0 + 250))
      watch.sees(endpoint, data, at, more);
    expect(watch.sees('/hooks/pve/off', neverSynced('ovh2', 'ovh3', unreachable), T0 + 250)).toMatchObject([
      { kind: 'replication-followup-of-failover', severity: 'info', phase: 'goes-on', incident: 'node/ovh2' },
    ]);
    expect(JSON.stringify(watch.news)).not.toMatch(/1970|56 years|-failed/);
  });

  test.each([
    ['when its mail comes after the node is back', [row()]],
    ['when that mail is all there is', undefined],
  ])('that a failover turned round is no new one %s', (_, rows) => {
    const watch = new DetectorDriver();
    if (rows) watch.sees(LIST, rows, NOW);
    expect(watch.sees('/hooks/pve/off', neverSynced('ovh2', 'ovh3', unreachable), NOW + 900)).toMatchObject([
      { kind: 'replication-followup-of-failover', severity: 'info', phase: 'note' },
    ]);
  });

  test.each([
    ['where it ran before', [row()], NOW + 300],
    ['where its row is all there is', undefined, 0],
  ])('that a failover turned round waits for the dead node, and fails once that is back, %s', (_, rows, next_sync) => {
    const watch = new DetectorDriver();
    if (rows) watch.sees(LIST, rows, NOW);
    const turned = { source: 'ovh3', target: 'ovh2', last_sync: 0, error: unreachable };
    const sees = (more: object, at: number) => watch.sees('/nodes/ovh3/replication', [row({ ...turned, ...more })], at);
    sees({ last_try: NOW + 60, next_sync, fail_count: 1 }, NOW + 90);
    sees({ last_try: NOW + 60, next_sync, fail_count: 1 }, NOW + 150);
    const told = watch.news.filter(({ kind }) => kind !== 'replication-direction-switched');
    expect(gistOf(told)).toEqual(['replication-followup-of-failover info note']);
    expect(sees({ last_try: NOW + 900, next_sync: NOW + 1500, fail_count: 2 }, NOW + 910)).toMatchObject([
      { kind: 'replication-failed', severity: 'error' },
    ]);
  });

  test.each([
    ["storage 'local-zfs' is not available on node 'ovh3'", "storage 'local-zfs' is not available on node 'ovh3'"],
    ["unable to replicate mountpoint type 'bind'", "unable to replicate mountpoint type 'bind'"],
    [unreachable, unreachable],
  ])('whose first run fails with "%s" follows no failover, and says why', (error, cause) => {
    const watch = new DetectorDriver();
    watch.sees(LIST, [row({ last_sync: 0, last_try: 0, next_sync: 300 })], NOW);
    expect(watch.sees('/hooks/pve/off', neverSynced('ovh3', 'ovh2', error), NOW + 60)).toMatchObject([
      {
        kind: 'replication-failed',
        severity: 'error',
        phase: 'note',
        text: [
          'Replication FAILED: 103 to ovh3',
          cause,
          'The job has never run successfully.',
          'Proxmox will try again by itself.',
        ].join('\n'),
      },
    ]);
  });
});

test.each([
  ['cannot receive incremental stream: out of space', 'out of space on ovh3'],
  ["cannot create snapshot 'rpool/x@__replicate__': out of space", 'out of space on ovh2'],
  [
    'No common base snapshot on volume(s) local-zfs:subvol-103-disk-0',
    'no common snapshot with ovh3: the job must be created again',
  ],
  ['ssh: connect to host 10.0.0.3 port 22: No route to host', 'no connection to ovh3'],
  ["volume 'rpool/data/vm-103-disk-0' already exists", 'volume rpool/data/vm-103-disk-0 already exists on ovh3'],
  ['Host key verification failed.', 'Host key verification failed.'],
  ['something nobody ever saw', 'something nobody ever saw'],
])('of "%s" the cause is %s', (line, cause) => {
  expect(findReplicationCause([`2026-11-13 09:45:05 103-0: ${line}`], { source: 'ovh2', target: 'ovh3' })?.says).toBe(
    cause,
  );
});

test('a slow pool is no lock that was taken', () => {
  const error = "command 'zfs list -o name -Hp rpool/data' failed: got timeout";
  expect(findReplicationCause([], { source: 'ovh2', target: 'ovh3', error })?.says).toBe(
    'ZFS on ovh2 did not answer in time',
  );
});

test.each([
  ['out of space on ovh3', 'free space on ovh3, then run it again.'],
  ['No route to host', 'check power and network of ovh3.'],
  ["volume 'x' already exists", 'if nothing uses x on ovh3, rename or delete it there, then run it again.'],
  [undefined, 'read its log in Proxmox, under Replication.'],
])('with the error "%s" the advice is "%s", and needs its node', (error, says) => {
  const advice = replicationAdvice(findReplicationCause([], { target: 'ovh3', error }), 'ovh3', 'ovh2');
  expect(advice.says).toBe(says);
  expect(advice.needs).toContain(error ? 'ovh3' : 'ovh2');
});

test('what is no job is passed over', () => {
  expect(readPolledReplicationJobs([null, 7, 'x', [], {}, { id: 'x' }])).toEqual([]);
});

describe('recorded', () => {
  const all = recordings('replication');

  test.each(all.filter(({ expected }) => expected.jobs))(
    '$name: each job is in the state it was in',
    ({ expected, text }) => {
      const rows = answers(text)
        .filter(({ endpoint }) => /^\/nodes\/\w+\/replication$/.test(endpoint))
        .flatMap(({ data }) => readPolledReplicationJobs(data));
      const logs = answers(text).filter(({ endpoint }) => endpoint.includes('/log'));
      for (const { id, state, nextTry, rootCause } of expected.jobs) {
        const log = logs.find(({ endpoint }) => endpoint.includes(`/${id}/`))?.data ?? [];
        const row = rows.find((one) => one.id === id)!;
        const job = { ...replicationJobFrom(row), ...replicationStateFrom(row) };
        const hasFailed = row.fail_count > 0;
        expect({
          state: replicationHealth({ ...job, queue: replicationQueueOf([job]) }, expected.now, 'Europe/Paris'),
          nextTry: hasFailed && isRealSyncTime(row.next_sync) ? row.next_sync : undefined,
          rootCause: hasFailed
            ? findReplicationCause(
                log.map(({ t }: { t: string }) => t),
                row,
              )?.says
            : undefined,
        }).toEqual({ state, nextTry, rootCause });
      }
    },
  );

  test('only what fails is told, with what would be lost', () => {
    const told = all.filter(({ expected }) => expected.jobs).flatMap(({ lines }) => lines);
    expect(told).toMatchObject([
      {
        kind: 'replication-failed',
        severity: 'error',
        jobId: '103-0',
        failCount: 2,
        exposureSeconds: 1057,
        rootCause: 'out of space on ovh3',
      },
    ]);
  });

  test('a job lives and goes without any alarm', () => {
    const { lines, expected } = all.find(({ name }) => name.startsWith('rp-04'))!;
    expect(lines.map(({ kind, severity }) => `${kind} ${severity}`)).toEqual([
      'replication-job-created info',
      'replication-direction-switched info',
      'replication-job-removed info',
    ]);
    const { at: _, ...switched } = expected.events.find(
      ({ kind }: { kind: string }) => kind === 'replication-direction-switched',
    );
    expect(lines[1]).toMatchObject(switched);
    expect(lines[2].at).toBe(expected.events.at(-1).at);
  });
});

test.each([
  { whose: 'its node', node: -900, bot: 0 },
  { whose: 'its node', node: 900, bot: 0 },
  { whose: 'the bot', node: 0, bot: -900 },
  { whose: 'the bot', node: 0, bot: 900 },
])('a job that runs in time is not late when the clock of $whose is wrong ($node, $bot)', ({ node, bot }) => {
  const watch = new DetectorDriver();
  const { observations } = three().node('ovh2', { skew: node }).until(900);
  // Only the second look at the nodes can tell.
  const told = observations.filter(({ endpoint, at }) => at > T0 || !endpoint.endsWith('/replication'));
  for (const { endpoint, data, at, ...more } of told) watch.sees(endpoint, data, at + bot, more);
  expect(watch.news.filter(({ kind }) => kind.startsWith('replication-'))).toEqual([]);
});

test('after a power loss replication adds to the node’s thread and opens none of its own', () => {
  const watch = new DetectorDriver();
  for (const { endpoint, data, at, ...more } of powerLoss(three()).observations) watch.sees(endpoint, data, at, more);
  const mine = watch.news.filter(({ kind }) => kind.startsWith('replication-'));
  expect(new Set(mine.map(({ incident, phase }) => `${incident} ${phase}`))).toEqual(
    new Set(['node/ovh2 note', 'node/ovh2 goes-on']),
  );
});
