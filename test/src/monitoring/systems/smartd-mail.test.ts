import { describe, expect, test } from 'vitest';
import { DetectorDriver, gistOf } from '../detector-driver.ts';
import { saidOf } from '../recorded-cases.ts';
import { NOW } from '../sample-resources.ts';
import { deliver, forwardedMail, smartdMail } from './sample-mails.ts';

test('of a recorded disk the channel says that it begins to die, where, and which one to replace', () => {
  expect(saidOf('08')).toEqual([
    'error opens system-mail: Disk ERRORS on pve3: /dev/sdb, 8 unreadable sectors\nThe disk may fail soon.\nNext: check its backups, then replace it (HGST HUS726T4, serial K4X00000).',
  ]);
});

describe('a forwarded mail', () => {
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
    const [news] = deliver(new DetectorDriver(), smartdMail(problem, said));
    expect(news).toMatchObject({ severity, phase: 'opens', incident: 'disk/ovh2/sdc', node: 'ovh2' });
    expect(news!.text.split('\n')[0]).toBe(title);
  });

  test('of a disk is one alarm, however often smartd writes, and over when it has not for two days', () => {
    const watch = new DetectorDriver();
    const day = 86_400;
    const sectors = (count: number) =>
      smartdMail('CurrentPendingSector', `${count} Currently unreadable (pending) sectors`);
    deliver(watch, sectors(1));
    deliver(watch, sectors(8), NOW + day);
    expect(gistOf(watch.news)).toEqual(['system-mail error opens', 'system-mail error goes-on']);
    expect(watch.waits(NOW + 3 * day - 60)).toEqual([]);
    const [over, ...more] = watch.waits(NOW + 3 * day);
    expect(more).toEqual([]);
    expect(over).toMatchObject({ phase: 'ends', incident: 'disk/ovh2/sdc' });
    expect(over).toMatchObject({ unseen: true, text: expect.stringMatching(/^errors of disk \/dev\/sdc on ovh2\n/) });
  });

  test('of smartd names the disk behind a RAID controller, and one that is not there any more', () => {
    const behind = (n: string) =>
      forwardedMail(
        'SMART error (CurrentPendingSector) detected on host: ovh2',
        `Device: /dev/bus/0 [megaraid_disk_${n}] [SAT], 24 Currently unreadable (pending) sectors`,
      );
    const watch = new DetectorDriver();
    const [one] = deliver(watch, behind('05'));
    const [other] = deliver(watch, behind('06'));
    expect(one!.text).toContain('Disk ERRORS on ovh2: /dev/bus/0 megaraid_disk_05, 24 unreadable sectors');
    expect(other!.incident).not.toBe(one!.incident);
    const [gone] = deliver(watch, smartdMail('FailedOpenDevice', 'unable to open ATA device'));
    expect(gone!.text).toBe(
      [
        'Disk NOT FOUND on ovh2: /dev/sdc, unable to open ATA device',
        'The disk has failed or lost its connection.',
        'Next: check its cable, and replace it if it stays away (ST4000, serial Z1).',
      ].join('\n'),
    );
  });

  test('that smartd tests its mail is no alarm', () => {
    expect(gistOf(deliver(new DetectorDriver(), smartdMail('EmailTest', 'TEST EMAIL from smartd')))).toEqual([
      'system-mail notice note',
    ]);
  });
});
