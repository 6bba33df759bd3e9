import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { readRecording, replay } from '../../../../../src/cli/replay.ts';
import { DAY } from '../../../../../src/core/basics/time-units.ts';
import { groupNews } from '../../../../../src/incidents/grouping/grouping.ts';
import { T0 } from '../../timeline.ts';
import { headOf } from '../notifying-titles.ts';
import { DrivesDriver, daily, lists, notified, ssd } from './drives-driver.ts';

test.each([
  ['worn-ssd', 'Drive WORN on pve1: /dev/sda, 9 % of its life left', 'serial S1'],
  ['online-with-a-failing-disk', 'Disk ERRORS on pve1: scsi-EXAMPLE_B2 in ZFS pool tank', 'a spare has taken over'],
])('the recording %s gives one alert', (name, title, words) => {
  const text = readFileSync(
    new URL(`../../../../fixtures/recordings/systems/drives/${name}.json`, import.meta.url),
    'utf8',
  );
  const news = replay(readRecording(text, name)).filter(({ kind }) => /^(drive|zfs)-/.test(kind));
  expect(news.map(headOf)).toEqual([`opens warning: ${title}`]);
  expect(news[0]!.text).toContain(words);
});

test('a failing drive keeps its alert under another name and without answers, until it is replaced', () => {
  const failed = { health: 'FAILED!' };
  const swapped = [ssd({ serial: 'S2' }), ssd({ devpath: '/dev/sdb', health: 'UNKNOWN' })];
  const replaced = [ssd({ serial: 'S2' }), ssd({ devpath: '/dev/sdb', serial: 'S3' })];
  expect(lists([ssd(failed), ssd({ devpath: '/dev/sdb', serial: 'S2' })], 596, [{}], swapped, replaced)).toEqual([
    'opens critical: Drive FAILING on ovh1: /dev/sda',
    'goes-on critical: Drive FAILING on ovh1: /dev/sdb',
    'unseen info: drive S1 on ovh1, which was replaced by S3',
  ]);
});

const smart = (said: object) => ({ 'disks/list': [ssd()], 'disks/smart?disk=/dev/sda': said });

describe('heat', () => {
  const nvme = (bits: string) => ({ health: 'FAILED!', text: `Critical Warning: ${bits}\nTemperature: 84 Celsius\n` });
  const failing = (name: string) => ({ id: '190', name, raw: '84 (Min/Max 20/84)', fail: 'NOW' });
  const ata = (...names: string[]) => ({ health: 'FAILED!', attributes: names.map(failing) });
  const sas = { health: 'Warning - specified temperature exceeded', text: 'Current Drive Temperature:  84 C\n' };
  const HOT = 'opens warning: Drive too HOT on ovh1: /dev/sda';

  test.each([nvme('0x02'), ata('Airflow_Temperature_Cel'), sas])('alone asks for cooling, until it ends: %#', (hot) => {
    const node = new DrivesDriver();
    expect(node.answers(DAY, smart(hot))).toEqual([HOT]);
    expect(node.watch.news[0]!.text).toMatch(/84 °C.*Next: check its cooling/s);
    expect(node.answers(900, smart({ health: 'PASSED' }))).toEqual([
      'ends info: Drive S1 on ovh1 no longer warns of its temperature',
    ]);
  });

  test.each([nvme('0x06'), ata('Temperature_Celsius', 'Spin_Retry_Count')])('hides no other failure: %#', (worse) => {
    expect(daily(smart(nvme('0x02')), smart(worse))).toEqual([
      HOT,
      'goes-on critical: Drive FAILING on ovh1: /dev/sda',
    ]);
  });

  test('that smartd mails as a failed check is heat too', () => {
    const node = new DrivesDriver();
    const title = 'SMART error (Health) detected on host: ovh1';
    const message = 'Device: /dev/nvme0, Critical Warning (0x02): Temperature\n';
    node.answers(0, { '/hooks/pve/off': { title, message, fields: { type: 'system-mail', hostname: 'ovh1' } } });
    expect(node.watch.news.map(headOf)).toEqual([expect.stringMatching(/^opens warning: .*too HOT/)]);
  });
});

describe('errors', () => {
  const reallocated = (raw: number) =>
    smart({ attributes: [{ id: '  5', name: 'Reallocated_Sector_Ct', raw: `${raw}` }] });

  test('that are many at the first reading are posted once, and notify again when they grow', () => {
    expect(daily(...Array(40).fill(61).map(reallocated))).toEqual([
      'opens warning: Drive DAMAGED on ovh1: /dev/sda, 61 reallocated sectors',
      'ends info: Drive S1 on ovh1 has had no new errors for 30 days',
    ]);
    expect(notified([61, 61, 62].map(reallocated))).toEqual(['61 reallocated sectors', '62 reallocated sectors']);
  });

  test('that are few and stand are no alert; those that grow are one, until a month has brought no more', () => {
    expect(daily(...[8, 8, 9, 12, ...Array(30).fill(12)].map(reallocated))).toEqual([
      'opens warning: Drive errors GROW on ovh1: /dev/sda, 9 reallocated sectors',
      'goes-on error: Drive errors GROW on ovh1: /dev/sda, 12 reallocated sectors',
      'ends info: Drive S1 on ovh1 has had no new errors for 30 days',
    ]);
  });

  test('notify again at each power of ten, and not when they get fewer', () => {
    const pending = (raw: number) =>
      smart({ attributes: [{ id: '197', name: 'Current_Pending_Sector', raw: `${raw}` }] });
    expect(notified([2, 3, 900, 950, 20].map(pending))).toEqual(['2 unreadable sectors', '900 unreadable sectors']);
    expect(notified([0, 900, 950, 4000].map(reallocated))).toEqual([
      '900 reallocated sectors',
      '4000 reallocated sectors',
    ]);
  });

  test('that clear on a worn drive notify nobody of its milder step', () => {
    const worn = (raw: number) => ({
      ...smart({ attributes: [{ id: '197', name: 'Current_Pending_Sector', raw: `${raw}` }] }),
      'disks/list': [ssd({ wearout: 8 })],
    });
    expect(daily(...[2, 0].map(worn)).at(-1)).toMatch(/^goes-on warning: Drive WORN/);
    expect(notified([2, 0].map(worn)).at(-1)).toBe('2 unreadable sectors');
  });

  test('of an NVMe drive are read from its text', () => {
    expect(daily(...['0', '1,204'].map((n) => smart({ text: `Media and Data Integrity Errors:    ${n}\n` })))).toEqual([
      'opens error: Drive errors GROW on ovh1: /dev/sda, 1204 media errors',
    ]);
  });

  test('that smartd mails and a poll finds hours later are on one card', () => {
    const node = new DrivesDriver();
    const mail = {
      title: 'SMART error (CurrentPendingSector) detected on host: ovh1',
      message:
        'Device: /dev/sda [SAT], 8 Currently unreadable (pending) sectors\n\nDevice info:\nST4000, S/N:S1, FW:1\n',
      fields: { type: 'system-mail', hostname: 'ovh1' },
    };
    node.answers(0, { '/hooks/pve/off': mail });
    node.answers(DAY / 2, smart({ attributes: [{ id: '197', name: 'Current_Pending_Sector', raw: '8' }] }));
    const [mailed, polled] = node.watch.news;
    const first = groupNews([], [mailed!], T0 * 1000).changed;
    expect(groupNews(first, [polled!], node.at * 1000).changed.map(({ id }) => id)).toEqual([first[0]!.id]);
  });
});
