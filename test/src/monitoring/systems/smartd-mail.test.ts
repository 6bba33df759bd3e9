import { describe, expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import { addToDailyNotes, emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { followUpEndpoints } from '../../../../src/monitoring/detectors/detector-list.ts';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { saidOf } from '../recorded-cases.ts';

const NOW = 1_795_000_000;
const mail = (title: string, message = '', hostname = 'ovh2', type = 'system-mail') =>
  JSON.stringify({ title, message, severity: type === 'acme' ? 'info' : 'unknown', fields: { type, hostname } });
const smart = (problem: string, said: string) =>
  mail(
    `SMART error (${problem}) detected on host: ovh2`,
    `Device: /dev/sdc [SAT], ${said}\n\nDevice info:\nST4000, S/N:Z1, FW:1\n`,
  );
const zed = (pool: string, disk: string, state = 'FAULTED') =>
  mail(
    `ZFS device fault for pool ${pool} on ovh2`,
    `  state: ${state}\n  vpath: /dev/disk/by-id/${disk}-part1\n   pool: ${pool}\n`,
  );

describe('of a recorded disk the channel says', () => {
  test('that it begins to die, where, and which one to replace', () => {
    expect(saidOf('08')).toEqual([
      'error opens system-mail: Disk ERRORS on pve3: /dev/sdb, 8 unreadable sectors\nThe disk may fail soon.\nNext: check its backups, then replace it (HGST HUS726T4, serial K4X00000).',
    ]);
  });

  test('once that it failed, of twenty mails', () => {
    expect(saidOf('09')).toEqual([
      'error opens zfs-degraded: ZFS disk FAULTED: ata-WDC_WD4003 in pool tank on pve3\nUnless it is a cache, ' +
        'log or spare disk, the pool is less protected now.\nNext: check cable and SMART values, and replace what is broken.',
    ]);
  });

  test('that data is damaged in a pool that is ONLINE', () => {
    const [said, ...more] = saidOf('22');
    expect(more).toEqual([]);
    expect(said).toMatch(/^critical opens zfs-degraded: ZFS data DAMAGED: tank on pve1, 21 errors\n/);
  });
});

describe('a forwarded mail', () => {
  const told = (watch: DetectorDriver, text: string, at = NOW) => watch.sees('/hooks/pve/off', text, at);

  test.each([
    [
      'CurrentPendingSector',
      '1 Currently unreadable (pending) sectors',
      'error',
      'Disk ERRORS on ovh2: /dev/sdc, 1 unreadable sector',
    ],
    [
      'FailedHealthCheck',
      'FAILED SMART self-check. BACK UP DATA NOW!',
      'critical',
      'Disk ERRORS on ovh2: /dev/sdc, FAILED SMART self-check. BACK UP DATA NOW!',
    ],
    [
      'Temperature',
      'Temperature 61 Celsius reached critical limit of 60 Celsius',
      'warning',
      'Disk too HOT on ovh2: /dev/sdc, Temperature 61 Celsius reached critical limit of 60 Celsius',
    ],
  ])('of smartd (%s) is an alarm for that disk', (problem, said, severity, title) => {
    const [news] = told(new DetectorDriver(), smart(problem, said));
    expect(news).toMatchObject({ severity, phase: 'opens', incident: 'disk/ovh2/sdc', node: 'ovh2' });
    expect(news!.text.split('\n')[0]).toBe(title);
  });

  test('of a disk is one alarm, however often smartd writes, and over when it has not for two days', () => {
    const watch = new DetectorDriver();
    const day = 86_400;
    const sectors = (count: number) => smart('CurrentPendingSector', `${count} Currently unreadable (pending) sectors`);
    told(watch, sectors(1));
    told(watch, sectors(8), NOW + day);
    expect(gistOf(watch.news)).toEqual(['system-mail error opens', 'system-mail error goes-on']);
    expect(watch.waits(NOW + 3 * day - 60)).toEqual([]);
    const [over, ...more] = watch.waits(NOW + 3 * day);
    expect(more).toEqual([]);
    expect(over).toMatchObject({ phase: 'ends', incident: 'disk/ovh2/sdc' });
    expect(over).toMatchObject({ unseen: true, text: expect.stringMatching(/^errors of disk \/dev\/sdc on ovh2\n/) });
  });

  test('of smartd names the disk behind a RAID controller, and one that is not there any more', () => {
    const behind = (n: string) =>
      mail(
        'SMART error (CurrentPendingSector) detected on host: ovh2',
        `Device: /dev/bus/0 [megaraid_disk_${n}] [SAT], 24 Currently unreadable (pending) sectors`,
      );
    const watch = new DetectorDriver();
    const [one] = told(watch, behind('05'));
    const [other] = told(watch, behind('06'));
    expect(one!.text).toContain('Disk ERRORS on ovh2: /dev/bus/0 megaraid_disk_05, 24 unreadable sectors');
    expect(other!.incident).not.toBe(one!.incident);
    const [gone] = told(watch, smart('FailedOpenDevice', 'unable to open ATA device'));
    expect(gone!.text).toBe(
      [
        'Disk NOT FOUND on ovh2: /dev/sdc, unable to open ATA device',
        'The disk has failed or lost its connection.',
        'Next: check its cable, and replace it if it stays away (ST4000, serial Z1).',
      ].join('\n'),
    );
  });

  test('of a power supply on battery, or a RAID that lost a spare, is an alarm', () => {
    for (const title of ['UPS rack1 is on battery', 'SparesMissing event on /dev/md/1:ovh2'])
      expect(gistOf(told(new DetectorDriver(), mail(title, 'x')))).toEqual(['system-mail warning opens']);
  });

  test('of one disk takes the place of no other mail of that node', () => {
    const watch = new DetectorDriver();
    told(watch, smart('ErrorCount', 'ATA error count increased from 0 to 3'));
    told(watch, mail('DegradedArray event on /dev/md0:ovh2', 'A DegradedArray event had been detected'));
    told(watch, mail('Cron <root@ovh2> /usr/local/bin/report', 'done'));
    expect(watch.news.map(({ phase }) => phase)).toEqual(['opens', 'opens', 'note']);
    expect(new Set(watch.news.map(({ incident }) => incident)).size).toBe(3);
  });

  test('that smartd tests its mail is no alarm', () => {
    expect(gistOf(told(new DetectorDriver(), smart('EmailTest', 'TEST EMAIL from smartd')))).toEqual([
      'system-mail notice note',
    ]);
  });

  test('of a failed renewal is an alarm until none has failed for two days', () => {
    const watch = new DetectorDriver();
    const text = (day: number) =>
      mail('Could not renew certificate', `day ${day}\nvalidating challenge failed`, 'ovh2', 'acme');
    expect(gistOf(told(watch, text(0)))).toEqual(['certificate-expiring warning opens']);
    expect(watch.news[0]!.text).toContain('Certificate renewal FAILED on ovh2\nvalidating challenge failed');
    expect(gistOf(told(watch, text(1), NOW + 86_400))).toEqual(['certificate-expiring warning goes-on']);
    expect(watch.waits(NOW + 2 * 86_400)).toEqual([]);
    expect(gistOf(watch.waits(NOW + 3 * 86_400))).toEqual(['certificate-ok info ends']);
  });
});

describe('of two different mails of one node', () => {
  const mails: Readonly<Record<string, string>> = {
    smart: smart('CurrentPendingSector', '8 Currently unreadable (pending) sectors'),
    zed: zed('tank', 'ata-ST4000'),
    renewal: mail('Could not renew certificate', 'validating challenge failed', 'ovh2', 'acme'),
    cron: mail('Cron <root@ovh2> /usr/local/bin/rotate', 'rotate: error: disk quota exceeded'),
    raid: mail('DegradedArray event on /dev/md0:ovh2', 'A DegradedArray event had been detected'),
    unreadable: '{"title":"SMART error on ovh2: "/dev/sdx" failing"}',
  };
  const pairs = Object.keys(mails).flatMap((a) => Object.keys(mails).flatMap((b) => (a === b ? [] : [[a, b]])));

  test.each(pairs)('%s and then %s, neither takes the place of the other', (a, b) => {
    const watch = new DetectorDriver();
    let all: readonly Incident[] = [];
    let notes = emptyDailyNotes(0);
    for (const [n, one] of [a!, b!].entries()) {
      const told = watch.sees('/hooks/pve/off', mails[one], NOW + n * 20);
      expect(told).toHaveLength(1);
      const folded = groupNews(all, told, (NOW + n * 20) * 1000);
      all = [...new Map([...all, ...folded.changed].map((incident) => [incident.id, incident])).values()];
      notes = addToDailyNotes(notes, folded.notes);
    }
    expect(all.length + Object.keys(notes.lines).length).toBe(2);
    expect(all.every(({ news }) => news.length === 1)).toBe(true);
  });
});

describe('a ZFS pool', () => {
  const list = (watch: DetectorDriver, health: string, at: number) =>
    gistOf(watch.sees('/nodes/ovh2/disks/zfs', [{ name: 'data', health }], at));

  test('whose disk failed by mail is over when polls find it well again, not when they are behind', () => {
    const watch = new DetectorDriver();
    list(watch, 'ONLINE', NOW - 60);
    // ZED may know the pool by its number alone.
    expect(gistOf(watch.sees('/hooks/pve/off', zed('0x0600B76D', 'ata-ST4000'), NOW))).toEqual([
      'zfs-degraded error opens',
    ]);
    expect(watch.news[0]).toMatchObject({ incident: 'zfs/ovh2/data', facts: { disks: ['ata-ST4000'] } });
    expect(watch.sees('/hooks/pve/off', zed('data', 'ata-ST4000', 'REMOVED'), NOW + 20)).toEqual([]);
    expect(gistOf(watch.sees('/hooks/pve/off', zed('data', 'ata-ST5000'), NOW + 30))).toEqual([
      'zfs-degraded error goes-on',
    ]);
    expect(list(watch, 'ONLINE', NOW + 60)).toEqual([]);
    expect(list(watch, 'DEGRADED', NOW + 900)).toEqual([]);
    expect(list(watch, 'ONLINE', NOW + 1800)).toEqual(['zfs-ok info ends']);
  });

  test('that a poll saw fail is over with the next good poll, whatever mail came in between', () => {
    const watch = new DetectorDriver();
    expect(list(watch, 'DEGRADED', NOW)).toEqual(['zfs-degraded error opens']);
    watch.sees('/hooks/pve/off', zed('data', 'ata-ST4000'), NOW + 20);
    expect(list(watch, 'ONLINE', NOW + 900)).toEqual(['zfs-ok info ends']);
  });

  test('names the disk that failed, once its state is read in full', () => {
    const watch = new DetectorDriver();
    list(watch, 'DEGRADED', NOW);
    const [endpoint] = followUpEndpoints(watch.memory.parts, NOW);
    expect(endpoint).toBe('/nodes/ovh2/disks/zfs/data');
    const disks = [
      { name: 'sda2', state: 'ONLINE' },
      { name: 'ata-ST4000-part1', state: 'UNAVAIL' },
    ];
    const state = {
      errors: 'No known data errors',
      children: [
        { name: 'data', state: 'DEGRADED', children: [{ name: 'mirror-0', state: 'DEGRADED', children: disks }] },
      ],
    };
    expect(watch.sees(endpoint!, state, NOW + 1)[0]!.text).toBe(
      'ZFS pool DEGRADED: data on ovh2, ata-ST4000 failed\nThe pool works, but is less protected if another disk fails.\nNext: check cable and SMART values, and replace what is broken.',
    );
    expect(followUpEndpoints(watch.memory.parts, NOW + 2)).toEqual([]);
    expect(watch.sees(endpoint!, state, NOW + 900)).toEqual([]);
  });

  test('with damaged data is told again only when it gets much worse, and when it is mended', () => {
    const watch = new DetectorDriver();
    const errors = (said: string) => gistOf(watch.sees('/nodes/ovh2/disks/zfs/data', { errors: said }, NOW)).join();
    expect(
      [
        'No known data errors',
        "1 data errors, use '-v' for a list",
        '1 data errors',
        '2 data errors',
        '3 data errors',
        'List of errors unavailable',
        'No known data errors',
      ].map(errors),
    ).toEqual(['', 'zfs-degraded critical opens', '', 'zfs-degraded critical goes-on', '', '', 'zfs-ok info ends']);
  });
});

test('updates are told by what is installed, where the token may not see the list', () => {
  const watch = new DetectorDriver();
  watch.sees('/nodes/ovh2/apt/update', undefined, NOW, { status: 403 });
  expect(followUpEndpoints(watch.memory.parts, NOW)).toEqual(['/nodes/ovh2/apt/versions']);
  const [told] = watch.sees(
    '/nodes/ovh2/apt/versions',
    [
      { Package: 'pve-manager', OldVersion: '9.2.1', Version: '9.2.4' },
      { Package: 'zfsutils-linux', OldVersion: '2.3.4', Version: '2.3.4' },
      { Package: 'ceph', Version: '19.2' },
    ],
    NOW + 1,
  );
  expect(told!.text).toBe('1 update for ovh2: pve-manager');
  expect(followUpEndpoints(watch.memory.parts, NOW + 2)).toEqual([]);
});
