import { describe, expect, test } from 'vitest';
import { guestsWithoutBackupJob } from '../../../../src/monitoring/conditions/backup-coverage.ts';
import { readMonitoredBackupJobs } from '../../../../src/monitoring/detectors/backups/jobs.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { type Case, nightlyJobOf, PolledCluster } from '../alert-state.ts';
import { answers, DetectorDriver, gistOf, recordings } from '../detector-driver.ts';
import { NOW, RESOURCES, well } from '../sample-resources.ts';

describe('backups', () => {
  const guests = (...vmids: number[]) =>
    vmids.map((vmid) => ({ type: 'lxc', vmid, node: 'ovh1', status: 'running', name: `ct${vmid}` }));
  const jobs = [
    { id: 'nightly', storage: 'backups', vmid: '101,103', enabled: 1, schedule: '02:00' },
    { id: 'weekly', storage: 'backups', vmid: '104', enabled: '1', schedule: 'sun 04:15' },
    { id: 'old', storage: 'backups', vmid: '110', enabled: 0, schedule: '02:00' },
  ];
  const DAY = 86_400;

  test('of more guests in a disabled job than the alert lists are counted', () => {
    const watch = new DetectorDriver();
    const vmids = Array.from({ length: 12 }, (_, n) => 110 + n);
    watch.sees(RESOURCES, [...well, ...guests(...vmids)], NOW);
    watch.sees('/cluster/backup', [{ ...jobs[2], vmid: vmids.join() }], NOW);
    watch.sees('/cluster/backup-info/not-backed-up', [], NOW);
    expect(watch.waits(NOW + 1)[0]?.text).toContain('… 2 more lines');
  });

  test('that no job makes are missed, also of guests only in a disabled one; new guests get a day', () => {
    const watch = new DetectorDriver();
    watch.sees(RESOURCES, [...well, ...guests(101, 110, 117), { ...guests(900)[0], template: 1 }], NOW);
    watch.sees('/cluster/backup', jobs, NOW);
    watch.sees('/cluster/backup-info/not-backed-up', [{ vmid: 117 }, { vmid: 900 }], NOW);
    const told = watch.waits(NOW + 1);
    expect(told).toMatchObject([{ kind: 'backup-not-covered', severity: 'warning', phase: 'opens' }]);
    expect(told[0]!.text).toBe(
      [
        '2 guests have no backup job: 110 ct110, 117 ct117',
        '110 ct110: its job old is disabled',
        'Next: {root}backup cover',
      ].join('\n'),
    );
    watch.sees(RESOURCES, [...well, ...guests(101, 110, 117, 120)], NOW + 100);
    watch.sees('/cluster/backup-info/not-backed-up', [{ vmid: 120 }], NOW + 100);
    watch.sees('/cluster/backup', [...jobs, { ...jobs[2], id: 'new', enabled: 1 }], NOW + 100);
    expect(gistOf(watch.waits(NOW + 200))).toEqual(['backup-covered info ends']);
    expect(watch.waits(NOW + 80_000).filter(({ incident }) => incident === 'backup-coverage')).toEqual([]);
    expect(gistOf(watch.waits(NOW + 100 + DAY).filter(({ incident }) => incident === 'backup-coverage'))).toEqual([
      'backup-not-covered warning opens',
    ]);
  });

  test('of a guest that is gone are not those of the next one by its number, which is new and gets its day', () => {
    const watch = new DetectorDriver();
    const there = (at: number, ...vmids: number[]) => watch.sees(RESOURCES, [...well, ...guests(...vmids)], at);
    const content = (at: number, vmid: number, ctime: number) =>
      watch.sees(
        '/nodes/ovh1/storage/backups/content?content=backup',
        [{ volid: `backups:backup/${vmid}`, vmid, ctime }],
        at,
      );
    there(NOW, 101, 103, 120);
    watch.sees('/cluster/backup', jobs, NOW);
    watch.sees('/cluster/backup-info/not-backed-up', [], NOW);
    content(NOW, 103, NOW - 3600);
    for (const at of [100, 130]) there(NOW + at, 101);
    const later = NOW + 5 * DAY;
    content(later - 60, 101, later - 3600);
    there(later, 101, 103, 120);
    content(later + 10, 103, NOW - 3600);
    watch.sees('/cluster/backup-info/not-backed-up', [{ vmid: 120 }], later + 10);
    expect(watch.waits(later + 60).filter(({ phase }) => phase !== 'ends')).toEqual([]);
    content(later + 27 * 3600, 101, later + 26 * 3600);
    expect(gistOf(watch.waits(later + 27 * 3600))).toEqual([
      'backup-not-covered warning opens',
      'backup-too-old warning opens',
    ]);
  });

  test('that are too old are told by what lies on the storage, each guest by its own schedule', () => {
    const watch = new DetectorDriver();
    const content = (at: number, ...rows: [vmid: number, age: number, more?: object][]) =>
      watch.sees(
        '/nodes/ovh1/storage/backups/content?content=backup',
        rows.map(([vmid, age, more]) => ({
          volid: `backups:backup/vzdump-lxc-${vmid}-x.tar.zst`,
          ctime: at - age,
          ...more,
        })),
        at,
      );
    watch.sees(RESOURCES, [...well, ...guests(101, 103, 104)], NOW);
    watch.sees('/cluster/backup', jobs, NOW);
    expect(watch.waits(NOW + 1)).toEqual([]);
    content(NOW + 2, [101, 3600], [103, 3600, { verification: { state: 'failed' } }], [103, 30 * 3600], [104, 5 * DAY]);
    const told = watch.waits(NOW + 70);
    expect(told).toMatchObject([{ kind: 'backup-too-old', phase: 'opens', guests: [{ vmid: 103, name: 'ct103' }] }]);
    // A list that shows nothing is a missing right, and one that is old proves nothing.
    content(NOW + 100);
    expect(watch.waits(NOW + 12 * 3600)).toEqual([]);
    content(NOW + 13 * 3600, [103, 60]);
    expect(gistOf(watch.waits(NOW + 13 * 3600 + 60))).toEqual(['backup-recent info ends']);
  });
});

test('the guests without a backup are those of the list, and jobs that are switched off do not count', () => {
  const { expected, text } = recordings('api').find(({ name }) => name.startsWith('ap-05'))!;
  const data = (endpoint: string) => answers(text).find((one) => one.endpoint === endpoint)!.data;
  const jobs = readMonitoredBackupJobs(data('/cluster/backup'));
  expect({ jobs: jobs.length, enabled: jobs.filter(({ enabled }) => enabled).length }).toMatchObject({
    jobs: expected.backup.jobs,
    enabled: expected.backup.enabled,
  });
  const none = data('/cluster/backup-info/not-backed-up').map(({ vmid }: { vmid: number }) => vmid);
  expect(
    guestsWithoutBackupJob(
      jobs,
      none,
      [900, 130, 101].map((vmid) => ({ vmid, node: 'ovh1' })),
    ).map(({ vmid }) => vmid),
  ).toEqual(expected.backup.uncovered);
});

describe('201 and 202 have no backup job', () => {
  const both = [{}, { vmid: 202 }];
  const jobs = (cluster: PolledCluster, job: object, ...inNone: number[]) =>
    cluster
      .waits(1)
      .sees('/cluster/backup', [job])
      .sees(
        '/cluster/backup-info/not-backed-up',
        inNone.map((vmid) => ({ vmid })),
      );

  test.each<Case>([
    ['both join one', (c) => jobs(c, nightlyJobOf('100,201,202')), 'resolved'],
    [
      'both join one, and a new guest has none',
      (c) => jobs(c.lists([...both, { vmid: 203 }]), nightlyJobOf('100,201,202'), 203),
      'resolved',
    ],
    [
      'they join one of two',
      (c) =>
        jobs(c, nightlyJobOf('100')).sees('/cluster/backup', [
          { ...nightlyJobOf('100'), id: 'weekly' },
          nightlyJobOf('201,202'),
        ]),
      'resolved',
    ],
    [
      'both lists of the same second agree',
      (c) => c.lists(both).sees('/cluster/backup-info/not-backed-up', []),
      'resolved',
    ],
    ['one joins', (c) => jobs(c, nightlyJobOf('100,201'), 202).lists(both), 'stays open'],
    ['they join a disabled job', (c) => jobs(c, nightlyJobOf('100,201,202', 0)).lists(both), 'stays open'],
    ['one joins, and the other is no longer called uncovered', (c) => jobs(c, nightlyJobOf('100,201')), 'stays open'],
    ['a newer list of guests confirms that', (c) => jobs(c, nightlyJobOf('100,201')).lists(both), 'resolved'],
    [
      'one joins, and the other is destroyed',
      (c) => jobs(c, nightlyJobOf('100,201'), 202).lists([{}], 2),
      'no longer seen',
    ],
    [
      'one is destroyed, and the other joins a second later',
      (c) => jobs(c.lists([{}], 2), nightlyJobOf('100,201')),
      'resolved',
    ],
    [
      'both are tagged as exempt',
      (c) => c.lists(both.map((guest) => ({ ...guest, tags: 'ignore-backup' }))),
      'stays open',
    ],
    [
      'one joins, and the other becomes a template',
      (c) => jobs(c.lists([{}, { vmid: 202, template: 1 }]), nightlyJobOf('100,201')),
      'no longer seen',
    ],
  ])('%s', (_, happens, alertState) => {
    const cluster = jobs(new PolledCluster().lists(both), nightlyJobOf('100'), 201, 202).waits(60);
    happens(cluster);
    expect(cluster.waits(60).alertState('backup-coverage')).toBe(alertState);
    if (alertState === 'no longer seen') expect(cluster.last('backup-coverage').text).toMatch(/^202.*Removed/s);
  });
});

test('one line of the cluster’s status names all guests without a backup job, in words that fit several', async () => {
  const world = await openTestWorld();
  await world.polls();
  await world.oscar.says('cluster status');
  expect(await world.oscar.reads('Backups of')).toMatch(/Backups of 110 .*, 115 .*: no backup job\./);
});
