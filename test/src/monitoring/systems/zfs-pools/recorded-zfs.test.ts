import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import type { News } from '../../../../../src/core/alerts/news.ts';
import { readDetectorMemory } from '../../../../../src/monitoring/stored-memory/index.ts';
import { systemReports } from '../../../../../src/monitoring/systems/index.ts';
import { asRead } from '../../../../support/commands/fake-systems.ts';
import { DetectorDriver } from '../../detector-driver.ts';

/**
 * Recordings of OpenZFS 2.3.2 on Debian 12: `zpool` passed through the parser of pve-storage 9.1.7, whole mails of ZED,
 * and what the node program said of the disks. The names of the disks are shortened here.
 */

const folder = new URL('../../../../fixtures/recordings/systems/zfs/', import.meta.url);
const read = (file: string) =>
  readFileSync(new URL(file, folder), 'utf8').replaceAll('scsi-0QEMU_QEMU_HARDDISK_LAB000', 'disk');
const RECORDED = Date.parse('2026-12-25T19:30Z') / 1000;
const DAY = 86_400;

class Node {
  readonly watch = new DetectorDriver();
  at = RECORDED;

  /** A recording by its name, a quarter of an hour after the last. */
  shows(name: string, change = (text: string) => text): News[] {
    this.at += 900;
    const { watch, at } = this;
    if (name.startsWith('zed-')) {
      const [, title, message] = /^Subject: (.*?)\n\n(.*)$/s.exec(change(read(`${name}.txt`)))!;
      return watch.sees('/hooks/pve/off', { title, message, fields: { type: 'system-mail', hostname: 'ovh2' } }, at);
    }
    const inOneLine = JSON.stringify(JSON.parse(read(`${name}.json`)));
    const { list, detail, result } = JSON.parse(change(inOneLine));
    if (result) return watch.sees('ssh:ovh2/disks', result.answers.disks.facts, at);
    const news = [
      ...watch.sees('/nodes/ovh2/disks/zfs', list, at),
      ...watch.sees('/nodes/ovh2/disks/zfs/pl', detail, at),
    ];
    return [...news, ...watch.waits(at)];
  }

  get report() {
    return systemReports(this.watch.memory.parts)
      .map(asRead)
      .find(({ title }) => title === 'ZFS')!;
  }
}

const headOf = ({ phase, severity, unseen, text }: News) =>
  `${unseen ? 'unseen' : phase} ${severity}: ${text.split('\n')[0]}`;

function story(...names: string[]): string[] {
  const node = new Node();
  return names.flatMap((name) => node.shows(name)).map(headOf);
}

test('each recording alone gives a true card, or none', async () => {
  const names = readdirSync(folder).map((file) => file.replace(/\.(json|txt)$/, ''));
  const cards = names.sort().map((name) => {
    const last = new Map(new Node().shows(name).map((news) => [news.incident, `${news.severity}: ${news.text}`]));
    return [`== ${name}`, ...last.values()].join('\n');
  });
  await expect(`${cards.join('\n\n')}\n`).toMatchFileSnapshot(
    '../../../../fixtures/recordings/systems/recorded-zfs.cards.txt',
  );
});

describe('in the order in which it happened', () => {
  test('a suspended pool is one alert with no verdict on its data, until it is cleared', () => {
    const names = ['replaced', 'suspended', 'suspended', 'zed-resilver-after-suspension', 'after-suspension-cleared'];
    expect(story(...names, 'after-suspension-scrubbed')).toMatchInlineSnapshot(`
      [
        "opens critical: ZFS pool SUSPENDED: pl on ovh2",
        "ends info: ZFS pool pl on ovh2 is ONLINE again",
        "note notice: ZFS pool pl on ovh2: resilver finished, no errors",
      ]
    `);
  });

  test('a failed cache disk is one card of mail and polls, and open for as long as it is failed', () => {
    const hours = Array(8).fill('cache-faulted-2');
    expect(story('healthy-scrubbed', 'zed-cache-faulted', ...hours, 'healthy-scrubbed')).toMatchInlineSnapshot(`
      [
        "opens warning: ZFS cache disk FAULTED: disk7 in pool pl on ovh2",
        "ends info: ZFS pool pl on ovh2 has no failed disk and counts no disk errors any more",
      ]
    `);
  });

  test('checksum errors and then damage are posted once each, by mail or poll, and end one by one', () => {
    const errors = ['healthy-scrubbed', 'zed-checksum', 'checksum-errors-2', 'zed-data', 'data-errors'];
    expect(story(...errors, 'zed-scrub-after-damaged-file-deleted', 'data-errors-gone')).toMatchInlineSnapshot(`
      [
        "opens warning: Disk ERRORS on ovh2: disk8 in ZFS pool pl",
        "goes-on warning: Disk ERRORS on ovh2: disk4, disk8 in ZFS pool pl",
        "opens critical: ZFS data DAMAGED: pl on ovh2, 4 errors",
        "ends info: ZFS pool pl on ovh2 has no known data errors any more",
        "ends info: ZFS pool pl on ovh2 has no failed disk and counts no disk errors any more",
      ]
    `);
  });

  test('a pulled disk is named by its serial number, and its alert ends when the new one has its place', () => {
    const node = new Node();
    const names = ['disks.answer', 'data-errors-gone', 'zed-pulled', 'disks-after-pull.answer', 'disk-pulled'];
    const news = [...names, 'zed-replace', 'replaced'].flatMap((name) => node.shows(name));
    expect(news.map(headOf)).toMatchInlineSnapshot(`
      [
        "opens error: ZFS disk REMOVED: disk8 in pool pl on ovh2",
        "goes-on error: ZFS pool DEGRADED: pl on ovh2, disk8 failed",
        "ends info: ZFS pool pl on ovh2 is ONLINE again",
      ]
    `);
    expect(news[0]!.text).toContain('serial LAB0008');
    expect(news[1]!.parts).toEqual(news[0]!.parts);
    expect(news[1]!.text.split('\n').at(-1)).toBe(news[0]!.text.split('\n').at(-1));
  });

  test('a pool that never gets quite well keeps one alert, to which each further disk is a new part', () => {
    const node = new Node();
    const names = ['cache-faulted', 'log-faulted', 'cache-faulted', 'disk-pulled-spare-resilvering', 'spare-in-use'];
    const news = [...names, 'after-resilver', 'healthy-scrubbed'].flatMap((name) => node.shows(name));
    expect(news.map(headOf)).toMatchInlineSnapshot(`
      [
        "opens warning: ZFS cache disk FAULTED: disk7 in pool pl on ovh2",
        "goes-on error: ZFS pool DEGRADED: pl on ovh2",
        "goes-on warning: ZFS log disk FAULTED: disk6 in pool pl on ovh2",
        "goes-on warning: ZFS cache disk FAULTED: disk7 in pool pl on ovh2",
        "goes-on error: ZFS pool DEGRADED: pl on ovh2",
        "goes-on error: ZFS pool DEGRADED: pl on ovh2, disk5 failed",
        "goes-on warning: ZFS spare has taken over from disk5 in pool pl on ovh2",
        "goes-on warning: ZFS cache disk FAULTED: disk7 in pool pl on ovh2",
        "ends info: ZFS pool pl on ovh2 is ONLINE again",
      ]
    `);
    expect(new Set(news.map(({ incident }) => incident)).size).toBe(1);
    const second = node
      .shows('spare-in-use')
      .concat(
        node.shows('spare-in-use', (text) =>
          text.replace('disk4-part1","read":0,"state":"ONLINE', 'disk4","state":"FAULTED'),
        ),
      );
    expect(second.at(-1)).toMatchObject({ severity: 'error', parts: ['disk4'] });
  });
});

test('the disk behind a pool that was posted as DEGRADED a moment ago is no new part', () => {
  expect(new Node().shows('disk-pulled').map(({ parts }) => parts)).toEqual([['disk 1'], []]);
});

test('counters that grow make the alert graver; counters that stand do not', () => {
  const node = new Node();
  const counts = (errors: number) => node.shows('checksum-errors-2', (text) => text.replace(':17,', `:${errors},`));
  expect([17, 17, 18, 60, 1.2].flatMap(counts).map(headOf)).toEqual([
    'opens warning: Disk ERRORS on ovh2: disk8 in ZFS pool pl',
    'goes-on error: Disk errors GROW on ovh2: disk8 in ZFS pool pl',
  ]);
});

test('a mirror whose failed disk was only detached is not called what it was', () => {
  const node = new Node();
  node.shows('disk-pulled');
  const detached = (text: string) => text.replace(/,\{[^{]*disk6[^}]*\}/, '');
  expect(node.shows('replaced', detached).map(headOf)).toEqual([
    'ends info: ZFS pool pl on ovh2 is ONLINE again, but has fewer disks than before',
  ]);
});

test('where the tree cannot be read, a list that says ONLINE ends a failed mirror but not a failed cache', () => {
  const after = (name: string) => {
    const node = new Node();
    node.shows(name);
    node.watch.sees('/nodes/ovh2/disks/zfs', [{ name: 'pl', health: 'ONLINE' }], node.at + 900);
    return node.watch.waits(node.at + 2 * DAY).map(headOf);
  };
  expect(after('disk-pulled')).toEqual(['ends info: ZFS pool pl on ovh2 is ONLINE again']);
  expect(after('log-faulted')).toEqual(['goes-on warning: ZFS cache disk FAULTED: disk7 in pool pl on ovh2']);
});

test('damage that only a mail told of is taken back when the pool turns out to be suspended', () => {
  const node = new Node();
  const mail = { title: 'ZFS data error for pl on ovh2', message: ' error: 5', fields: { type: 'system-mail' } };
  expect(node.watch.sees('/hooks/pve/off', mail, node.at)).toMatchObject([{ phase: 'opens' }]);
  expect(node.shows('suspended').map(headOf)).toEqual([
    'opens critical: ZFS pool SUSPENDED: pl on ovh2',
    'unseen info: data errors of ZFS pool pl on ovh2, which mean nothing while it is suspended',
  ]);
  expect(node.watch.sees('/hooks/pve/off', mail, node.at)).toEqual([]);
  expect(node.report.state).toBe('1 of 1 SUSPENDED');
});

test('the alert of a node that has left the cluster ends as no longer seen', () => {
  const node = new Node();
  node.shows('disk-pulled');
  node.watch.sees('/cluster/status', [{ type: 'node', name: 'ovh1', online: 1, local: 1 }], node.at);
  expect(node.watch.waits(node.at + 10).map(headOf)).toEqual([
    'unseen info: ZFS pool pl on ovh2, whose node has left the cluster',
  ]);
});

test('alerts that an earlier version opened end when the pool is well, and not for a cache that is still failed', () => {
  const upgraded = (name: string, mailed = {}) => {
    const node = new Node();
    node.watch.memory.parts['zfs'] = { bad: { 'ovh2/pl': 'DEGRADED' }, disks: { 'ovh2/pl': ['disk7'] }, mailed };
    node.watch.memory = readDetectorMemory(node.watch.memory, 'off');
    return node.shows(name).map(headOf);
  };
  expect(upgraded('replaced')).toEqual(['ends info: ZFS pool pl on ovh2 is ONLINE again']);
  expect(upgraded('cache-faulted-2', { 'ovh2/pl': RECORDED - DAY })).toEqual([
    'goes-on warning: ZFS cache disk FAULTED: disk7 in pool pl on ovh2',
  ]);
});

test.each(['replaced', 'scrub-paused', 'scrub-canceled', 'after-resilver'])(
  'a scrub is advised 45 days after %s, though none was ever seen',
  (name) => {
    const node = new Node();
    const advised = (days: number) => {
      node.at = RECORDED + days * DAY;
      node.shows(name);
      return node.report.advice?.length;
    };
    expect([0, 44, 46].map(advised)).toEqual([0, 0, 1]);
  },
);

test('a pool that stays degraded after its failed disk has left the tree has no new part', () => {
  const node = new Node();
  node.shows('disk-pulled');
  const news = node.shows('disk-pulled', (text) => text.replace('REMOVED', 'ONLINE'));
  expect(news.map(({ parts }) => parts)).toEqual([[]]);
});
