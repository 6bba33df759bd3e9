import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { readRecording, replay } from '../../../../../src/cli/replay.ts';
import type { News, Observation } from '../../../../../src/core/alerts/news.ts';
import { groupNews } from '../../../../../src/incidents/grouping/grouping.ts';
import { systemReports } from '../../../../../src/monitoring/systems/index.ts';
import { DetectorDriver } from '../../detector-driver.ts';
import { T0 } from '../../timeline.ts';
import { notifying } from '../notifying-titles.ts';

/** Made from pve-storage's Diskmanage.pm, the columns of a node's rrddata, and the kernel's list of transaction groups. */

const DAY = 86_400;
const headOf = ({ phase, severity, unseen, text }: News) =>
  `${unseen ? 'unseen' : phase} ${severity}: ${text.split('\n')[0]}`;

class Node {
  readonly watch = new DetectorDriver();
  at = T0;

  /** What is posted of these answers, `after` seconds later. A number is the status of no answer. */
  answers(after: number, answers: Record<string, unknown>): string[] {
    this.at += after;
    const news = Object.entries(answers).flatMap(([path, said]) => {
      const endpoint = /^(\/|ssh:)/.test(path) ? path : `/nodes/ovh1/${path}`;
      const how: Partial<Observation> = typeof said === 'number' ? { status: said, data: undefined } : {};
      return this.watch.sees(endpoint, said, this.at, how);
    });
    return [...news, ...this.watch.waits(this.at)].filter(({ kind }) => /^(drive|zfs)-/.test(kind)).map(headOf);
  }
}

const ssd = (more: object = {}) => ({ devpath: '/dev/sda', type: 'ssd', serial: 'S1', health: 'PASSED', ...more });

function daily(...days: Record<string, unknown>[]): string[] {
  const node = new Node();
  return days.flatMap((answers) => node.answers(DAY, answers));
}

/** The figures in the titles of what notifies. */
function notified(days: Record<string, unknown>[]): string[] {
  const node = new Node();
  for (const answers of days) node.answers(DAY, answers);
  return notifying(node.watch.news).map((title) => title.split(', ')[1]!);
}

const lists = (...days: unknown[]) => daily(...days.map((day) => ({ 'disks/list': day })));
const wears = (...values: unknown[]) => lists(...values.map((wearout) => [ssd({ wearout })]));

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

test('drives are called OK only once their health has been read', () => {
  const node = new Node();
  const report = () => systemReports(node.watch.memory.parts).find(({ title }) => title === 'Drives');
  node.answers(60, { 'disks/list': [ssd(), ssd({ devpath: '/dev/sdb', serial: 'S2', health: 'UNKNOWN' })] });
  expect(report()).toMatchObject({ state: '1 of 2 drives not checked', isPartlyChecked: true });
  node.answers(60, { 'disks/smart?disk=/dev/sdb': { health: 'PASSED' } });
  expect(report()).toMatchObject({ state: 'OK, 2 drives', isPartlyChecked: false });
});

describe('wear', () => {
  test('that counts upwards, wavers or is not known is no alert', () => {
    expect([wears(1, 2, 2, 3), wears(99, 100, 100), wears('N/A', 'N/A'), wears(200, 199)].flat()).toEqual([]);
  });

  test('that stands very low is posted at the second reading, and that of an NVMe drive at once', () => {
    expect([wears(2), wears(2, 2)]).toEqual([
      [],
      ['opens warning: Drive WORN on ovh1: /dev/sda, 2 % of its life left'],
    ]);
    expect(lists([ssd({ type: 'nvme', wearout: -4 })])).toEqual([
      'opens error: Drive WORN on ovh1: /dev/sda, 0 % of its life left',
    ]);
  });

  test('that falls fast is posted long before it is low, and stays open when it can no longer be read', () => {
    expect(wears(60, 58, 56, 'N/A')).toEqual([
      'opens warning: Drive wears FAST on ovh1: /dev/sda, 56 % of its life left',
    ]);
  });

  test('notifies again when only days are left', () => {
    expect(notified([11, 10, 9, 5, 4].map((wearout) => ({ 'disks/list': [ssd({ wearout })] })))).toEqual([
      '10 % of its life left',
      '5 % of its life left',
    ]);
  });

  test('in the attribute that counts upwards is no alert, however long it stands', () => {
    const attributes = [{ id: '230', name: 'Media_Wearout_Indicator', value: 1, raw: '0x011a0014011a' }];
    const day = { 'disks/list': [ssd()], 'disks/smart?disk=/dev/sda': { health: 'PASSED', attributes } };
    expect(daily(day, day, day)).toEqual([]);
  });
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
    const node = new Node();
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
    const node = new Node();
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
    const node = new Node();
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

describe('a stall', () => {
  const writes = (syncing: number, health = 'ONLINE') => ({
    'ssh:ovh1/txgs': { pools: [{ name: 'tank', health, syncing }] },
  });
  const minutes = (node: Node, many: number, answers: (n: number) => Record<string, unknown>) =>
    Array.from({ length: many }, (_, n) => node.answers(60, answers(n))).flat();

  test('is a transaction group that is not written for minutes, not a busy pool, and ends with the next one', () => {
    const node = new Node();
    expect(minutes(node, 20, (n) => writes(Math.floor(n / 3)))).toEqual([]);
    expect(minutes(node, 6, () => writes(50))).toEqual(['opens critical: ZFS pool STALLS: tank on ovh1']);
    expect(minutes(node, 6, () => ({ 'ssh:ovh1/txgs': 504 }))).toEqual([]);
    expect(minutes(node, 1, () => writes(51))).toEqual(['ends info: The disks of ovh1 answer in time again']);
  });

  test('of a suspended pool is left to the alert about that', () => {
    expect(minutes(new Node(), 9, () => writes(50, 'SUSPENDED'))).toEqual([
      'opens critical: ZFS pool SUSPENDED: tank on ovh1',
    ]);
  });

  test('is a zpool that runs out of time while the node answers, and not a node that answers nothing', () => {
    const hangs = (status: unknown) => minutes(new Node(), 7, () => ({ 'disks/zfs': 596, status }));
    expect([hangs({}), hangs(596)]).toEqual([['opens error: ZFS does NOT ANSWER on ovh1'], []]);
  });

  const hour = (bad: number, high: object, low: object = { iowait: 0.01 }) => ({
    'rrddata?timeframe=hour': Array.from({ length: 60 }, (_, n) => ({ time: n * 60, ...(n < 60 - bad ? low : high) })),
  });
  const SLOW = 'opens warning: Disks are SLOW on ovh1: it waits for them';

  test.each([{ iowait: 0.6 }, { pressureiofull: 85 }])('is a quarter of an hour of %j, and ends with calm', (high) => {
    const node = new Node();
    const low = Object.fromEntries(Object.keys(high).map((field) => [field, 0]));
    expect([5, 20, 0].map((bad) => node.answers(900, hour(bad, high, low)))).toEqual([
      [],
      [SLOW],
      ['ends info: The disks of ovh1 answer in time again'],
    ]);
  });

  test('is no backup and no scrub', () => {
    const during = (work: Record<string, unknown>) => new Node().answers(0, { ...work, ...hour(40, { iowait: 0.6 }) });
    const backup = (node: string, endtime?: number) => ({ '/cluster/tasks': [{ type: 'vzdump', node, endtime }] });
    const scrub = { 'disks/zfs/tank': { scan: 'scrub in progress since Sun Dec 13 00:24:01 2026' } };
    expect([backup('ovh1'), backup('ovh1', T0 - 300), scrub].flatMap(during)).toEqual([]);
    expect([backup('ovh2'), backup('ovh1', T0 - DAY)].flatMap(during)).toEqual([SLOW, SLOW]);
  });
});
