import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { CephDriver, DOWN, healthy, says, status } from './ceph-driver.ts';

const NOOUT = { OSDMAP_FLAGS: says('noout flag(s) set') };

const folder = new URL('../../../../fixtures/recordings/programs/ceph/', import.meta.url);

describe('recordings of Ceph 16.2', () => {
  test.each([
    ['health-ok', 'OK', []],
    ['ok-after-osd-return', 'OK', []],
    ['warn-flag-noout-only', 'OK, noout set', []],
    ['warn-osd-down', '1 of 3 disks DOWN', ['ceph opens warning']],
    ['warn-osd-down-noout', '1 of 3 disks DOWN', ['ceph opens warning']],
    ['warn-mon-down', '1 of 3 monitors DOWN', ['ceph opens warning']],
    ['warn-mgr-down', '1 of 3 monitors DOWN', ['ceph opens warning']],
    ['warn-nearfull', 'nearly full', ['ceph opens warning']],
    ['err-full', 'disk FULL, writes stop', ['ceph/data opens critical']],
    ['err-or-warn-two-osds-down-pgs-inactive', 'some data CANNOT be used', ['ceph/data opens critical']],
  ])('%s is "%s", with or without the details that Proxmox adds', (name, state, news) => {
    const read = (file: string) => JSON.parse(readFileSync(new URL(`${name}/${file}.json`, folder), 'utf8'));
    for (const data of [read('status'), { ...read('status'), health: read('health-detail') }]) {
      const watch = new CephDriver();
      expect(watch.hears(data)).toEqual(news);
      expect(watch.report?.state).toBe(state);
      expect(watch.report?.unknown).toHaveLength(name === 'warn-mgr-down' ? 1 : 0);
    }
  });
});

test.each([
  ['too few copies', { PG_AVAILABILITY: {} }, 'undersized+peered', 'ceph/data'],
  ['a stale group', { PG_AVAILABILITY: {} }, 'stale+active+clean', 'ceph/data'],
  ['a pool at its quota', { POOL_FULL: {} }, 'active+clean', 'ceph/data'],
  ['CephFS without a server', { MDS_ALL_DOWN: {} }, 'active+clean', 'ceph/data'],
  ['the flag pause', { OSDMAP_FLAGS: says('pauserd,pausewr flag(s) set') }, 'active+clean', 'ceph/data'],
  ['an unfound object', {}, 'active+recovery_unfound+degraded', 'ceph/lost'],
])('%s alarms at once and by itself, beside an open warning', (_, checks, state, key) => {
  const watch = new CephDriver();
  watch.hears(status(DOWN));
  expect(watch.hears(status({ ...DOWN, ...checks }, state))).toEqual([`${key} opens critical`]);
  expect(watch.news.at(-1)?.facts).toMatchObject({ nature: 'data', usable: false });
  expect(watch.hears(status(DOWN))).toEqual([`${key} ends info`]);
});

test('groups that are not reported neither begin nor end an alarm', () => {
  const watch = healthy();
  expect(watch.hears(status({}, 'unknown'))).toEqual([]);
  expect(watch.report?.state).toBe('unknown');
  expect(watch.hears(status({ PG_AVAILABILITY: {} }, 'down'))).toEqual(['ceph/data opens critical']);
  expect(watch.hears(status({}, 'unknown'))).toEqual([]);
});

test.each([
  ['SLOW_OPS', 100],
  ['PG_DEGRADED', 900],
  ['OF_A_LATER_RELEASE', 900],
])('%s is posted after %i s', (code, seconds) => {
  const watch = healthy();
  const bad = status({ [code]: {} });
  expect([...watch.hears(bad), ...watch.hears(bad, seconds - 1)]).toEqual([]);
  expect(watch.hears(bad, 1)).toEqual(['ceph opens warning']);
});

test('the time until all copies are back comes from the speed of some minutes', () => {
  const watch = healthy();
  for (const rate of [10, 60])
    watch.hears(status({}, 'active+degraded', { degraded_objects: 12_000, recovering_objects_per_sec: rate }));
  expect(watch.report?.lines).toContain('All copies are back in about 10 min, at this speed.');
});

test('noout is no alarm for as long as a command can want it, and one when it was forgotten', () => {
  const watch = healthy();
  expect([...watch.hears(status(NOOUT)), ...watch.hears(status(NOOUT), 86_400)]).toEqual([]);
  expect(watch.hears(status(NOOUT), 3600)).toEqual(['ceph/flags opens warning']);
  expect(watch.hears(status({ ...NOOUT, ...DOWN }))).toEqual([]);
  expect(watch.hears(status())).toEqual(['ceph/flags ends info']);
});
