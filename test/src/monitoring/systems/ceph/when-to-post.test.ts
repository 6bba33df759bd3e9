import { describe, expect, test } from 'vitest';
import { CephDriver, DOWN, healthy, status } from './ceph-driver.ts';

test('a disk that restarts is no news; one that stays down is, once, and muted checks count for nothing', () => {
  const watch = healthy();
  const down = status({ ...DOWN, OLD: { muted: true } });
  expect([down, down, status(), down].flatMap((one) => watch.hears(one))).toEqual([]);
  expect(watch.hears(down, 300)).toEqual(['ceph opens warning']);
  expect(watch.news.at(-1)?.text).toContain('Down: osd.2 on nœud trois.');
  expect(watch.news.at(-1)?.facts).toMatchObject({ checks: ['OSD_DOWN'], usable: true });
  expect(watch.hears(status({ ...DOWN, PG_DEGRADED: {}, OSD_HOST_DOWN: {} }))).toEqual([]);
  const damaged = { ...status(), health: { status: 'HEALTH_ERR', checks: { OSD_SCRUB_ERRORS: {} } } };
  expect(watch.hears(damaged)).toEqual(['ceph goes-on error']);
  expect(watch.hears(status())).toEqual(['ceph ends info']);
});

test('a new warning beside one that has stood is a new part, after its own wait', () => {
  const watch = new CephDriver();
  watch.hears(status({ RECENT_CRASH: {} }));
  const both = status({ RECENT_CRASH: {}, SLOW_OPS: {} });
  expect([watch.hears(both, 3600), watch.hears(both, 100)]).toEqual([[], ['ceph goes-on warning']]);
  expect(watch.news.at(-1)?.parts).toEqual(['slow requests', 'RECENT_CRASH']);
});

describe('the disks of one node', () => {
  const ofThird = { OSD_DOWN: { detail: [{ message: 'osd.2 (root=default,host=ovh3) is down' }] } };
  const lives = (watch: CephDriver, minutes: number, away: string, more = {}) => {
    watch.away = away;
    return Array.from({ length: minutes }).flatMap(() => watch.hears(status({ ...ofThird, ...more })));
  };

  test('are no alert while it reboots, but when they do not come back with it', () => {
    const watch = healthy();
    expect([...lives(watch, 8, 'ovh3'), ...lives(watch, 4, '')]).toEqual([]);
    expect(lives(watch, 1, '')).toEqual(['ceph opens warning']);
  });

  test('are one when it stays away, or guests suffer', () => {
    expect(lives(healthy(), 16, 'ovh3')).toEqual(['ceph opens warning']);
    expect(lives(healthy(), 3, 'ovh3', { SLOW_OPS: {} })).toEqual(['ceph opens warning']);
  });

  test('need that node back while it is unreachable, and no new disk', () => {
    const watch = healthy();
    lives(watch, 16, 'ovh3');
    expect(watch.news.at(-1)?.text).toContain('Next: bring back ovh3, which is unreachable. Stop no other');
    expect(lives(watch, 4, '')).toEqual([]);
    expect(watch.report?.troubles[0]?.next.says).toBe('wait a few minutes: Ceph is starting on ovh3.');
    expect(lives(watch, 1, '')).toEqual(['ceph goes-on warning']);
    expect(watch.report?.troubles[0]?.next.says).toContain('start or replace the disk');
  });

  test('name it also beside another warning, which no silence of that node may hide', () => {
    const watch = healthy();
    lives(watch, 6, '', { RECENT_CRASH: {} });
    expect(watch.report?.troubles[0]?.nodes).toEqual(['ovh3']);
    expect(watch.news.at(-1)).not.toHaveProperty('node');
  });
});
