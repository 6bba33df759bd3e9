import { describe, expect, test } from 'vitest';
import {
  endPoolAlertsUnseen,
  updateDamageAlert,
} from '../../../../../../src/monitoring/systems/zfs-pools/posting/news.ts';
import { alertStateOf, NOW } from '../../../alert-state.ts';
import { headOf } from '../../notifying-titles.ts';
import { RecordedPool } from '../recorded-pool.ts';

describe('a ZFS pool', () => {
  const POOL = 'ovh1/tank';
  const memoryWith = (damaged: number | undefined, health: string, told?: object) => ({
    ...{ labels: {}, roles: {}, unwell: { [POOL]: { health, scan: '', disks: [], told } } },
    damaged: damaged === undefined ? {} : { [POOL]: damaged },
  });

  test('that is being scrubbed is told again only when its data errors have doubled', () => {
    const memory = memoryWith(4, 'ONLINE');
    memory.unwell[POOL].scan = 'scrub in progress since Sun Jan 10 00:24:01 2027';
    expect([7, 8].map((errors) => updateDamageAlert(memory as never, POOL, errors, NOW).length)).toEqual([0, 1]);
  });

  // A count of 0 in the memory stands for errors that only a mail has reported.
  test.each<[number | undefined, string, number | 'mailed' | undefined, string | undefined]>([
    [4, 'ONLINE', 0, 'resolved'],
    [0, 'DEGRADED', 0, 'resolved'],
    [4, 'ONLINE', undefined, undefined],
    [4, 'ONLINE', 4, undefined],
    [4, 'ONLINE', 5, 'goes-on'],
    [4, 'SUSPENDED', 0, undefined],
    [0, 'SUSPENDED', 9, 'no longer seen'],
    [0, 'ONLINE', 'mailed', undefined],
    [0, 'ONLINE', 1, 'goes-on'],
    [undefined, 'ONLINE', 0, undefined],
    [undefined, 'ONLINE', 'mailed', 'opens'],
  ])('that had %s data errors, is %s and counts %s', (before, health, errors, outcome) => {
    const memory = memoryWith(before, health);
    const [news] = updateDamageAlert(memory as never, POOL, errors, NOW);
    expect(news?.phase === 'ends' ? alertStateOf(news) : news?.phase).toBe(outcome);
    if (before !== undefined) expect(POOL in memory.damaged).toBe(news?.phase !== 'ends');
    if (!news) return;
    const counted = typeof errors === 'number' && { dataErrors: errors };
    const facts = news.phase === 'ends' ? { pool: 'tank' } : { pool: 'tank', isDamaged: true, ...counted };
    expect([news.incident, news.node, news.facts]).toEqual(['zfs/ovh1/tank/data', 'ovh1', facts]);
    if (news.phase === 'ends') expect([news.kind, news.severity]).toEqual(['zfs-ok', 'info']);
    else expect(news.text).toContain('tank');
  });

  test.each([
    [4, {}, ['zfs/ovh1/tank', 'zfs/ovh1/tank/data']],
    [undefined, undefined, []],
  ])('that is gone ends what was posted about it, without proof: %#', (damaged, told, incidents) => {
    const news = endPoolAlertsUnseen(memoryWith(damaged, 'DEGRADED', told) as never, POOL, 'which is gone');
    expect(news.map((one) => [one.incident, alertStateOf(one)])).toEqual(
      incidents.map((key) => [key, 'no longer seen']),
    );
  });
});

test('a pool that never gets quite well keeps one alert, to which each further disk is a new part', () => {
  const node = new RecordedPool();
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

test('the disk behind a pool that was posted as DEGRADED a moment ago is no new part', () => {
  expect(new RecordedPool().shows('disk-pulled').map(({ parts }) => parts)).toEqual([['disk 1'], []]);
});

test('a mirror whose failed disk was only detached is not called what it was', () => {
  const node = new RecordedPool();
  node.shows('disk-pulled');
  const detached = (text: string) => text.replace(/,\{[^{]*disk6[^}]*\}/, '');
  expect(node.shows('replaced', detached).map(headOf)).toEqual([
    'ends info: ZFS pool pl on ovh2 is ONLINE again, but has fewer disks than before',
  ]);
});

test('a pool that stays degraded after its failed disk has left the tree has no new part', () => {
  const node = new RecordedPool();
  node.shows('disk-pulled');
  const news = node.shows('disk-pulled', (text) => text.replace('REMOVED', 'ONLINE'));
  expect(news.map(({ parts }) => parts)).toEqual([[]]);
});
