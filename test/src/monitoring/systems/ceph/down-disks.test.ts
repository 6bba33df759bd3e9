import { expect, test } from 'vitest';
import { CephDriver, says, status } from './ceph-driver.ts';

const STANDING = { AUTH_INSECURE_KEYS_ALLOWED: says('Monitors allow insecure key types') };
const down = (...ids: number[]) => ({
  OSD_DOWN: { detail: ids.map((id) => ({ message: `osd.${id} (root=default,host=ovh3) is down` })) },
});
const of = (checks: Record<string, object>, up: number, inside: number, total = 9) => ({
  ...status(checks),
  osdmap: { num_osds: total, num_up_osds: up, num_in_osds: inside },
});
const stays = (watch: CephDriver, data: object) => [...watch.hears(data), ...watch.hears(data, 300)];

test('a dead disk stays open when Ceph has marked it out and is content, until it is up again', () => {
  const watch = new CephDriver();
  watch.hears(of(down(4), 8, 9));
  expect(stays(watch, of({}, 8, 8))).toEqual(['ceph goes-on warning']);
  expect(watch.news.at(-1)?.text).toMatch(/^Ceph: 1 of 9 disks DOWN and out\n.*\nDown: osd.4 on ovh3. Ceph has marked/);
  expect(watch.hears(of({}, 9, 9))).toEqual(['ceph ends info']);
  expect(watch.news.at(-1)?.unseen).toBeUndefined();
});

test('a dead disk beside a warning that has stood has an alert of its own, which a restart does not get', () => {
  const watch = new CephDriver();
  watch.hears(of(STANDING, 9, 9));
  watch.at += 36_000;
  expect([of({ ...STANDING, ...down(1) }, 8, 9), of(STANDING, 9, 9)].flatMap((one) => watch.hears(one))).toEqual([]);
  expect(stays(watch, of({ ...STANDING, ...down(4) }, 8, 9))).toEqual(['ceph/disks opens warning']);
  expect(stays(watch, of(STANDING, 8, 8))).toEqual(['ceph/disks goes-on warning']);
  expect(watch.hears(of({}, 8, 8))).toEqual(['ceph ends info']);
  expect(watch.news.at(-1)?.text).toBe('Ceph has no warning left but for its dead disks');
});

test('a dead disk does not hide a second one, which is a new part once it has stayed down', () => {
  const watch = new CephDriver();
  for (const data of [of(down(4), 8, 9), of({}, 8, 8)]) watch.hears(data, 600);
  expect([of(down(1), 7, 8), of({}, 8, 8)].flatMap((one) => watch.hears(one))).toEqual([]);
  expect(stays(watch, of(down(7), 7, 8))).toEqual(['ceph goes-on warning']);
  expect(watch.news.at(-1)?.parts?.toSorted()).toEqual(['osd.4', 'osd.7']);
  watch.hears(of({}, 7, 7));
  watch.hears(of({}, 8, 8));
  expect(watch.news.at(-1)?.text).toContain('Down: 1 disk.');
});

test('a dead disk that was out before monitoring began gets its name from the tree, and is no new part by that', () => {
  const watch = new CephDriver();
  expect(watch.hears(of({}, 8, 8))).toEqual(['ceph opens warning']);
  const host = { type: 'host', name: 'ovh2', children: [{ type: 'osd', name: 'osd.3', status: 'down' }] };
  watch.hears({ root: { children: [host] } }, 1, '/nodes/ovh1/ceph/osd');
  expect(watch.hears(of({}, 8, 8))).toEqual([]);
  expect(watch.report?.troubles[0]?.means).toContainEqual(expect.stringContaining('osd.3 on ovh2'));
});

test.each([
  ['removed', of({}, 8, 8, 8)],
  ['muted', of({ OSD_DOWN: { muted: true } }, 8, 9)],
])('a dead disk that is %s is no longer seen, not resolved', (how, data) => {
  const watch = new CephDriver();
  watch.hears(of(down(4), 8, 9));
  watch.hears(data);
  expect(watch.news.at(-1)).toMatchObject({ phase: 'ends', unseen: true, text: expect.stringContaining(how) });
});

test('a dead disk is not one that was emptied first and then stopped', () => {
  const watch = new CephDriver();
  expect([of({}, 9, 9), of({}, 9, 8), of({}, 8, 8)].flatMap((one) => stays(watch, one))).toEqual([]);
  expect(watch.report?.state).toBe('OK, 1 disk down');
});
