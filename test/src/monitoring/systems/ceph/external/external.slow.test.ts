import { expect, test } from 'vitest';
import { noAccessTo, StorageDriver } from '../../storage-driver.ts';

/** Answers in the form that the node's program gives in test/system/systems/external-ceph.test.ts. */

const status = (fsid: string, checks: Record<string, object> = {}) => ({
  fsid,
  health: { status: Object.keys(checks).length > 0 ? 'HEALTH_WARN' : 'HEALTH_OK', checks },
  osdmap: { num_osds: 3, num_up_osds: checks['OSD_DOWN'] ? 2 : 3, num_in_osds: 3 },
  pgmap: { pgs_by_state: [{ state_name: 'active+clean', count: 32 }] },
});
const DOWN = { OSD_DOWN: { detail: [{ message: 'osd.2 (root=default,host=ovh2) is down' }] } };
const ok = (storage: string, checks = {}, fsid = storage) => ({
  storages: [storage],
  state: 'ok',
  status: status(fsid, checks),
});
const not = (state: string) => ({ storages: ['rented'], state, user: 'pve' });
const from = (node: string, ...all: object[]) => ({ [`ssh:${node}/ceph`]: all });
const config = (...ids: string[]) => ({
  '/storage': [
    { storage: 'own', type: 'rbd' },
    ...ids.map((storage) => ({ storage, type: 'rbd', monhost: '192.0.2.1' })),
  ],
});
const driver = (more = {}) =>
  new StorageDriver('External Ceph', { ...config('rented'), ...from('ovh1', ok('rented')), ...more });
const NODES = ['ovh1', 'ovh2', 'ovh3'];
const asked = (ceph: StorageDriver) => Object.keys(ceph.asked(NODES)).filter((endpoint) => endpoint.endsWith('/ceph'));

test('a dead disk gets the card of Ceph without a word of Proxmox, and has its rows in a replay', () => {
  const ceph = driver();
  expect(ceph.minutes(6, from('ovh1', ok('rented', DOWN)))).toMatchInlineSnapshot(`
    [
      "warning: External Ceph “rented”: 1 of 3 disks DOWN
    All data can be used.
    Down: osd.2 on ovh2.
    Storages on it: rented. Type commands on a machine of that Ceph.
    Next: start or replace the disk. Stop no other machine now.
    ceph osd tree down",
    ]
  `);
  expect(ceph.last).not.toHaveProperty('node');
  expect(ceph.titles(1, from('ovh1', ok('rented')))).toEqual(['info: External Ceph “rented” is OK again']);
  expect(ceph.last?.unseen).toBeUndefined();
  expect(ceph.replayed()).toEqual(['ceph-health ceph/external/rented', 'ceph-ok ceph/external/rented']);
});

test('no next step names a page of Proxmox, a node or a command that is for its own Ceph', () => {
  const codes = 'MON_DOWN MGR_DOWN SLOW_OPS PG_DEGRADED MDS_ALL_DOWN PG_AVAILABILITY RECENT_CRASH OSDMAP_FLAGS';
  for (const code of codes.split(' ')) {
    const ceph = driver(from('ovh1', ok('rented', { [code]: { summary: { message: 'noout flag(s) set' } } })));
    ceph.at += 2 * 86_400;
    ceph.minutes(1);
    expect(ceph.last?.text, code).toContain('External Ceph');
    expect(ceph.last?.text, code).not.toMatch(/Proxmox|\bnodes?\b|pveceph|ceph unset/);
  }
});

test('each Ceph has its own alert, two storages on one have one, and the own Ceph is not told twice', () => {
  const all = [ok('a', DOWN), ok('b', DOWN), ok('c', DOWN, 'b'), ok('d', DOWN, 'own')];
  const ceph = driver({
    '/cluster/ceph/status': status('own'),
    ...config('a', 'b', 'c', 'd'),
    ...from('ovh1', ...all),
  });
  expect(ceph.report?.troubles.map(({ key }) => key)).toEqual(['ceph/external/a', 'ceph/external/b']);
  expect(ceph.report?.troubles[1]?.means.join()).toContain('Storages on it: b, c.');
});

test('one node is asked, and others only while it gets no answer; when none does, that is critical', () => {
  const ceph = driver();
  expect(asked(ceph)).toEqual(['ssh:ovh1/ceph']);
  expect(ceph.titles(4, { ...from('ovh1', not('silent')), ...from('ovh2', ok('rented')) })).toEqual([]);
  expect(asked(ceph)).toEqual(['ssh:ovh1/ceph', 'ssh:ovh2/ceph']);
  expect(ceph.report?.unknown).toEqual(['Whether ovh1 can use it: only other nodes get an answer']);
  expect(ceph.titles(3, from('ovh2', not('silent')))).toEqual(['critical: External Ceph “rented” does NOT ANSWER']);
  expect(ceph.titles(1, from('ovh2', ok('rented')))).toEqual(['info: External Ceph “rented” answers again']);
});

test.each([
  [from('ovh1', not('denied')), "the key of client.pve may not read it. On that Ceph, add mon 'allow r'"],
  [from('ovh1', not('rejected')), 'it rejects the key of client.pve'],
  [from('ovh1', { ...not('ok'), status: {} }), 'a form that Bascule does not know'],
  [{ 'ssh:ovh1/ceph': 403 }, 'ovh1: status 403'],
])('an answer without a status (%#) is unknown, says why, and ends nothing', (answers, why) => {
  const ceph = driver(from('ovh1', ok('rented', DOWN)));
  expect(ceph.titles(3, answers)).toEqual([]);
  expect(ceph.report?.unknown?.[0]).toContain(why);
});

test('without SSH access it is unknown, and a storage without monitors of its own is not asked about', () => {
  expect(new StorageDriver('External Ceph', config('rented')).report?.unknown?.[0]).toContain('needs the node account');
  const own = new StorageDriver('External Ceph', config());
  expect([own.report, asked(own)]).toEqual([undefined, []]);
});

test('the alert of a storage that is removed is no longer seen', () => {
  const ceph = driver(from('ovh1', ok('rented', DOWN)));
  ceph.minutes(1, { ...config(), 'ssh:ovh1/ceph': 404 });
  expect([ceph.last?.unseen, ceph.report]).toEqual([true, undefined]);
});

test('the alert of a storage that the token no longer sees stays open', () => {
  const ceph = driver(from('ovh1', ok('rented', DOWN)));
  ceph.minutes(1, noAccessTo('rented'));
  expect(ceph.titles(3, config())).toEqual([]);
  expect(ceph.report?.troubles.map(({ key }) => key)).toEqual(['ceph/external/rented']);
  expect(asked(ceph)).toEqual(['ssh:ovh1/ceph']);
});
