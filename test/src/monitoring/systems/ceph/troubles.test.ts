import { expect, test } from 'vitest';
import { findBlockedStorages } from '../../../../../src/core/systems/systems.ts';
import { type CephDriver, healthy, STATUS, says, status } from './ceph-driver.ts';

const STORAGES = [
  { storage: 'fast', type: 'rbd', pool: 'ssd' },
  { storage: 'slow', type: 'rbd', pool: 'meta', 'data-pool': 'hdd' },
  { storage: 'rented', type: 'rbd', pool: 'hdd', monhost: '192.0.2.1' },
  { storage: 'isos', type: 'cephfs' },
];

// biome-ignore format: this is a table
test.each<[string, Record<string, object>, string[]]>([
  ['a disk is full', { OSD_FULL: {} }, ['fast', 'slow']],
  ['one pool is', { POOL_FULL: { detail: [{ message: "pool 'hdd' is full (running out of quota)" }] } }, ['slow']],
  ['CephFS is down', { MDS_ALL_DOWN: {} }, []],
  ['groups are inactive, but no alert is open yet', { PG_AVAILABILITY: {} }, []],
])('which storages are blocked while %s', (_name, checks, blocked) => {
  const watch = healthy();
  watch.hears(STORAGES, 0, '/storage');
  watch.hears(status(checks));
  expect(findBlockedStorages([watch.report!])).toEqual(blocked);
});

test('all its storages are blocked while Ceph does not answer', () => {
  const watch = healthy();
  watch.hears(STORAGES, 0, '/storage');
  for (let minute = 0; minute < 3; minute++) {
    watch.passes(60);
    watch.fails(500, 'got timeout');
  }
  expect(findBlockedStorages([watch.report!])).toEqual(['fast', 'slow']);
});

const OLD_KEYS = { AUTH_INSECURE_KEYS_ALLOWED: says('insecure key types') };
const downOn = (...hosts: string[]) => ({
  OSD_DOWN: { detail: hosts.map((host) => ({ message: `osd.${host.at(-1)} (root=default,host=${host}) is down` })) },
});
const withManager = (name: string) => ({ mgrmap: { available: name !== '', active_name: name } });
const withoutOvh3 = (checks: object) => ({
  ...status({ ...downOn('ovh3'), MON_DOWN: {}, ...checks }),
  quorum_names: ['ovh1', 'ovh2'],
  monmap: { mons: ['ovh1', 'ovh2', 'ovh3'].map((name) => ({ name })) },
});

/** Returns each alert that is posted meanwhile, with the one node that it is about. A silence of that node covers it. */
function postedIn(watch: CephDriver, minutes: number, data: object): string[] {
  const news = Array.from({ length: minutes }).flatMap(() => {
    watch.passes(60);
    return watch.sees(STATUS, data, watch.at);
  });
  return [...new Set(news.map(({ incident, node }) => `${incident} ${node ?? 'all'}`))];
}

const noManager = { ...withoutOvh3({ MGR_DOWN: {} }), ...withManager('') };

// biome-ignore format: this is a table
test.each<[string, object, object, string[]]>([
  ['its disks and monitor', status(), withoutOvh3({}), ['ceph ovh3']],
  ['the same beside a standing warning', status(OLD_KEYS), withoutOvh3(OLD_KEYS), ['ceph/disks ovh3']],
  ['the only manager too', { ...status(), ...withManager('ovh3') }, noManager, ['ceph ovh3']],
  ['a manager that was elsewhere', { ...status(), ...withManager('ovh1') }, noManager, ['ceph all']],
  ['a disk elsewhere', status(), withoutOvh3(downOn('ovh3', 'ovh1')), ['ceph all']],
  ['a disk that Ceph does not name', status(), { ...withoutOvh3({}), osdmap: { num_osds: 3, num_up_osds: 1, num_in_osds: 2 } }, ['ceph all']],
])('whose alert it is while a node is off, and Ceph lacks %s', (_name, before, during, posted) => {
  const watch = healthy();
  postedIn(watch, 20, before);
  watch.away = 'ovh3';
  expect(postedIn(watch, 20, during)).toEqual(posted);
});

test('the copies that a node has to catch up on are still a matter of that node', () => {
  const watch = healthy();
  watch.away = 'ovh3';
  postedIn(watch, 20, withoutOvh3({}));
  watch.away = '';
  expect(postedIn(watch, 2, status({ PG_DEGRADED: {} }))).toEqual(['ceph ovh3']);
});

test('a disk that was dead before its node rebooted keeps its age and its next step, and one that stays down is new', () => {
  const watch = healthy();
  const dead = status(downOn('ovh3'));
  const both = status({ OSD_DOWN: { detail: [3, 4].map((id) => ({ message: `osd.${id} (host=ovh3) is down` })) } });
  const trouble = () => watch.report!.troubles[0]!;
  postedIn(watch, 10, dead);
  const { since } = trouble();
  watch.away = 'ovh3';
  expect(postedIn(watch, 3, both)).toEqual([]);
  watch.away = '';
  expect(postedIn(watch, 1, both)).toEqual([]);
  expect(trouble().newestOn!['ovh3']).toBeGreaterThan(since);
  expect(postedIn(watch, 9, dead)).toEqual([]);
  expect(trouble().newestOn).toEqual({ ovh3: since });
});
