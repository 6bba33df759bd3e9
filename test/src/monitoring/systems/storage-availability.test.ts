import { describe, expect, test } from 'vitest';
import { describeNewsSubject } from '../../../../src/incidents/cards/group-card.ts';
import { guestsWithoutBackupJob } from '../../../../src/monitoring/conditions/backup-coverage.ts';
import { readMonitoredBackupJobs } from '../../../../src/monitoring/detectors/backups/jobs.ts';
import { followUpEndpoints } from '../../../../src/monitoring/detectors/detector-list.ts';
import { answers, DetectorDriver, gistOf, PlainDetectorDriver, recordings } from '../detector-driver.ts';

const NOW = 1_795_000_000;
const RESOURCES = '/cluster/resources';
const node = (name: string, status = 'online') => ({ type: 'node', node: name, status });
const storage = (on: string, used: number | string, more = {}) => ({
  type: 'storage',
  storage: 'backups',
  node: on,
  status: 'available',
  shared: 1,
  disk: used,
  maxdisk: 1000,
  ...more,
});
const well = [node('ovh1'), node('ovh2'), node('ovh3')];

describe('a storage', () => {
  test('that fills up is told once per level, shared ones once in all, and over only well below the limit', () => {
    const watch = new DetectorDriver();
    const at = (used: number, when: number) =>
      gistOf(watch.sees(RESOURCES, [...well, storage('ovh1', `${used}`), storage('ovh2', used)], NOW + when));
    expect(at(899, 0)).toEqual([]);
    expect(at(905, 10)).toEqual(['storage-full warning opens']);
    expect(at(899, 20)).toEqual([]);
    expect(at(906, 30)).toEqual([]);
    expect(at(955, 40)).toEqual(['storage-full error goes-on']);
    expect(at(995, 50)).toEqual(['storage-full critical goes-on']);
    expect(at(880, 60)).toEqual([]);
    expect(at(860, 70)).toEqual(['storage-ok info ends']);
  });

  const gone = (watch: DetectorDriver, rows: object[], from: number, to: number) => {
    const told: string[] = [];
    for (let at = from; at <= to; at += 30) told.push(...gistOf(watch.sees(RESOURCES, rows, NOW + at)));
    return told;
  };

  test('that stays away on nodes that are well is offline; for a moment it is not', () => {
    const watch = new DetectorDriver();
    const away = [
      ...well,
      storage('ovh1', 1, { status: 'unknown', disk: undefined }),
      storage('ovh2', 1, { status: 'unknown' }),
    ];
    expect(gone(watch, away, 0, 150)).toEqual([]);
    expect(gone(watch, away, 180, 600)).toEqual(['storage-offline error opens']);
    expect(gone(watch, [...well, storage('ovh1', 1), storage('ovh2', 1)], 630, 900)).toEqual(['storage-ok info ends']);
    const partly = [...well, storage('ovh1', 1), storage('ovh2', 1, { status: 'unknown' })];
    expect(gone(watch, partly, 1000, 2000)).toEqual(['storage-offline warning opens']);
    expect(watch.news.at(-1)).toMatchObject({ facts: { nodes: ['ovh2'], everywhere: false } });
  });

  test('of a dead node is not offline: nobody can know', () => {
    const rows = [
      node('ovh1'),
      node('ovh2', 'offline'),
      storage('ovh1', 1),
      storage('ovh2', 1, { status: 'unknown' }),
      storage('ovh2', 1, { storage: 'local-zfs', shared: 0, status: 'unknown' }),
    ];
    expect(gone(new DetectorDriver(), rows, 0, 900)).toEqual([]);
  });

  test('of a backup server is one, too', () => {
    const told = new DetectorDriver().sees(
      '/status/datastore-usage',
      [{ store: 'zpool', used: 96, total: 100, avail: 4 }],
      NOW,
      { via: 'pbs:main' },
    );
    expect(told).toMatchObject([{ kind: 'storage-full', severity: 'error', incident: 'storage/pbs:main/zpool' }]);
  });

  test('of a backup server that it cannot open is told once with the reason, and when it is there again', () => {
    const watch = new DetectorDriver();
    const look = (row: object, at: number) =>
      watch.sees('/status/datastore-usage', [{ store: 'Archive', ...row }], at, { via: 'pbs:vault' });
    const error = 'unable to open chunk store \'Archive\' at "/mnt/nas/.chunks" - No such file or directory';
    expect(look({ error }, NOW).map(({ text }) => text)).toEqual([
      [
        'Datastore NOT AVAILABLE: Archive on vault',
        `Unable to open chunk store 'Archive' at "/mnt/nas/.chunks" - No such file or directory`,
        'Backups to it fail, and nothing can be restored from it.',
        'Next: check on vault that its disk or share is mounted.',
      ].join('\n'),
    ]);
    expect(look({ error }, NOW + 60)).toEqual([]);
    // Nobody says how it is.
    expect(look({}, NOW + 120)).toEqual([]);
    expect(gistOf(look({ used: 1, total: 100 }, NOW + 180))).toEqual(['storage-ok info ends']);
  });

  test.each([
    [0, 'connect ETIMEDOUT', 'does NOT ANSWER: vault', 'check power and network of vault'],
    [
      401,
      'permission check failed',
      'REFUSES the token of Bascule: vault',
      'check under Access Control on that server that the token has not expired',
    ],
  ])(
    'of a backup server that answers %i is told after some minutes, and when it answers again',
    (status, error, title, next) => {
      const watch = new DetectorDriver();
      const look = (minute: number, more: object) =>
        gistOf(watch.sees('/status/datastore-usage', [], NOW + minute * 60, { via: 'pbs:vault', ...more }));
      const bad = { status, error, data: undefined };
      expect([look(0, {}), look(1, bad), look(2, bad), look(3, bad)].flat()).toEqual([]);
      expect(look(4, bad)).toEqual(['storage-offline error opens']);
      expect(watch.news[0]!.text).toContain(`Backup server ${title}`);
      expect(watch.news[0]!.text).toContain(`Next: ${next}`);
      expect(look(5, bad)).toEqual([]);
      expect(look(6, {})).toEqual(['storage-ok info ends']);
      // Off at the same hour the next day: that is how it is used.
      expect([1441, 1442, 1443, 1444, 1445].flatMap((minute) => look(minute, bad))).toEqual([]);
    },
  );

  test('of a backup server in maintenance is no alarm: somebody wanted it so', () => {
    const error = "datastore 'zpool' is in offline maintenance mode: new disks";
    expect(
      new DetectorDriver().sees('/status/datastore-usage', [{ store: 'zpool', error }], NOW, { via: 'pbs:main' }),
    ).toEqual([]);
  });
});

test('a shared card names a datastore by its name, also once its maintenance has ended', () => {
  const watch = new PlainDetectorDriver();
  const sees = (row: object, at: number) =>
    watch.sees('/status/datastore-usage', [{ store: 'second', ...row }], NOW + at, { via: 'pbs:vault' });
  for (const at of [0, 90_000]) sees({ error: 'offline maintenance mode' }, at);
  for (const at of [90_060, 91_000]) sees({ total: 100, used: 1 }, at);
  expect(watch.news.map(describeNewsSubject)).toEqual(['second on vault', 'second on vault']);
});

test('a ZFS pool is told when it degrades, gets worse, and is well', () => {
  const watch = new DetectorDriver();
  const health = (is: string) =>
    gistOf(
      watch.sees(
        '/nodes/ovh1/disks/zfs',
        [
          { name: 'rpool', health: is },
          { name: 'tank', health: 'ONLINE' },
        ],
        NOW,
      ),
    );
  expect(['ONLINE', 'DEGRADED', 'DEGRADED', 'FAULTED', 'ONLINE', 'ONLINE'].map((is) => health(is).join())).toEqual([
    '',
    'zfs-degraded error opens',
    '',
    'zfs-degraded critical goes-on',
    'zfs-ok info ends',
    '',
  ]);
});

test('a certificate is told two weeks before its end, again when it is near, and when it was renewed', () => {
  const watch = new DetectorDriver();
  const ends = NOW + 30 * 86_400;
  const on = (day: number, notafter = ends) =>
    gistOf(
      watch.sees('/nodes/ovh1/certificates/info', [{ filename: 'pveproxy-ssl.pem', notafter }], NOW + day * 86_400),
    ).join();
  expect([1, 17, 18, 27, 28, 31].map((day) => on(day))).toEqual([
    '',
    'certificate-expiring warning opens',
    '',
    'certificate-expiring error goes-on',
    '',
    'certificate-expiring critical goes-on',
  ]);
  expect(on(31, NOW + 700 * 86_400)).toBe('certificate-ok info ends');
});

test('the certificate that Proxmox renews by itself two weeks before its end is told when it has not done so', () => {
  const told = (...ends: readonly (readonly [day: number, end: number])[]) => {
    const watch = new DetectorDriver();
    return ends.flatMap(([day, end]) => {
      const certificate = { filename: 'pve-ssl.pem', notafter: NOW + end * 86_400 };
      return gistOf(watch.sees('/nodes/ovh1/certificates/info', [certificate], NOW + day * 86_400));
    });
  };
  expect(told([17, 30], [17.5, 747])).toEqual([]);
  expect(told([17, 30], [18, 30], [19, 30])).toEqual(['certificate-expiring warning opens']);
});

describe('a guest', () => {
  const guest = (status: string, more = {}) => ({
    type: 'lxc',
    vmid: 117,
    node: 'ovh1',
    name: 'wiki',
    status,
    ...more,
  });
  const looks = (
    watch: DetectorDriver,
    row: object,
    from: number,
    to: number,
    also: (at: number) => void = () => {},
  ) => {
    for (let at = from; at <= to; at += 30) {
      watch.sees(RESOURCES, [...well, row], NOW + at);
      also(NOW + at);
    }
    return gistOf(watch.news.filter(({ kind }) => kind.startsWith('guest-')));
  };
  const onboot = (watch: DetectorDriver) => (at: number) => watch.sees('/nodes/ovh1/lxc/117/config', { onboot: 1 }, at);

  test('that seems down is asked for, once each: whether it should run, and who stopped it', () => {
    const watch = new DetectorDriver();
    looks(watch, guest('running'), 0, 60);
    looks(watch, guest('stopped'), 90, 90);
    const at = NOW + 91;
    expect(followUpEndpoints(watch.memory.parts, at)).toEqual([
      '/nodes/ovh1/lxc/117/config',
      '/nodes/ovh1/tasks?vmid=117&source=all&limit=20',
    ]);
    watch.sees('/nodes/ovh1/lxc/117/config', null, at, { status: 403 });
    watch.sees('/nodes/ovh1/tasks?vmid=117&source=all&limit=20', [], at);
    expect(followUpEndpoints(watch.memory.parts, at)).toEqual([]);
    expect(looks(watch, guest('stopped'), 120, 900)).toEqual([]);
  });

  test('that should run and does not is told, and when it runs again', () => {
    const watch = new DetectorDriver();
    looks(watch, guest('running'), 0, 60);
    expect(looks(watch, guest('stopped'), 90, 300, onboot(watch))).toEqual(['guest-down warning opens']);
    expect(looks(watch, guest('running'), 330, 360)).toEqual(['guest-down warning opens', 'guest-up info ends']);
  });

  const task = (type: string, status?: string) => ({
    upid: `UPID:ovh1:0019BF7F:0D94BA38:${(NOW + 80).toString(16).toUpperCase()}:${type}:${type === 'vzdump' ? '' : 117}:alice@pve:`,
    ...(status ? { status, endtime: NOW + 85 } : {}),
  });

  test.each([
    [
      'does not start with its node',
      guest('stopped'),
      (watch: DetectorDriver) => (at: number) => void watch.sees('/nodes/ovh1/lxc/117/config', {}, at),
    ],
    [
      'was stopped by somebody',
      guest('stopped'),
      (watch: DetectorDriver) => (at: number) => {
        watch.sees('/cluster/tasks', [task('vzshutdown', 'OK')], at);
        onboot(watch)(at);
      },
    ],
    [
      'is down for its backup',
      guest('stopped'),
      (watch: DetectorDriver) => (at: number) => {
        watch.sees('/cluster/tasks', [task('vzdump')], at);
        onboot(watch)(at);
      },
    ],
    ['is hibernated', guest('stopped', { lock: 'suspended' }), onboot],
    ['is managed by HA', guest('stopped', { hastate: 'stopped' }), onboot],
    ['is a template', guest('stopped', { template: 1 }), onboot],
    ['nobody knows of', guest('unknown'), onboot],
  ])('that %s is not missed', (_, row, also) => {
    const watch = new DetectorDriver();
    looks(watch, guest('running'), 0, 60);
    also(watch)(NOW + 85);
    expect(looks(watch, row, 90, 900, also(watch))).toEqual([]);
  });
});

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

describe('recorded', () => {
  test.each(recordings('resources'))('$name is no news', ({ lines }) => {
    expect(lines).toEqual([]);
  });

  test.each(recordings('ceph'))('$name is told as it was', ({ expected, lines }) => {
    expect(lines).toMatchObject([expected.event]);
  });

  test.each(recordings('api'))('$name makes no false news', ({ expected, lines, text }) => {
    if (!expected.result) return expect(lines).toEqual([]);
    const { replication: _, ...result } = expected.result;
    expect(lines).toMatchObject([{ ...result, severity: expected.severity }]);
    return expect(text).toContain('WARNINGS: 1');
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
});
