import { describe, expect, test } from 'vitest';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { NOW, node, RESOURCES, storage, well } from '../sample-resources.ts';

describe('a storage', () => {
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
