import fc from 'fast-check';
import { expect, expectTypeOf, test } from 'vitest';
import type { Course } from '../../../../src/core/alerts/news.ts';
import { allDetectors, followUpEndpoints } from '../../../../src/monitoring/all-detectors/detector-list.ts';
import { QUORUM_FACTS_ENDPOINT } from '../../../../src/monitoring/conditions/corosync-links.ts';
import type { Detector } from '../../../../src/monitoring/detection/detector.ts';
import { isWebhookEndpoint } from '../../../../src/monitoring/detection/notification-text.ts';
import { PlainDetectorDriver, recordings } from '../detector-driver.ts';
import { newsOfCase } from '../recorded-cases.ts';

const UPID = 'UPID:ovh1:0019BF7F:0D94BA38:6AF50F92:vzdump::root@pam:';
const ENDPOINTS = [
  QUORUM_FACTS_ENDPOINT,
  '/cluster/status',
  '/cluster/config/nodes',
  '/cluster/config/qdevice',
  '/cluster/ha/status/current',
  '/cluster/resources',
  '/cluster/tasks',
  '/cluster/backup',
  '/cluster/backup-info/not-backed-up',
  '/cluster/replication',
  '/cluster/ceph/status',
  '/nodes/ovh1/ceph/status',
  '/nodes/ovh1/replication',
  '/nodes/ovh1/replication/103-0/status',
  '/nodes/ovh1/replication/103-0/log?limit=0',
  '/nodes/ovh1/tasks?typefilter=vzdump',
  `/nodes/ovh1/tasks/${UPID}/status`,
  `/nodes/ovh1/tasks/${encodeURIComponent(UPID)}/log?start=0&limit=50`,
  '/nodes/ovh1/tasks/%E0%A4%A/status',
  '/nodes/ovh1/disks/zfs',
  '/nodes/ovh1/netstat',
  '/nodes/ovh1/certificates/info',
  '/nodes/ovh1/apt/update',
  '/nodes/ovh1/storage/backups/content?content=backup',
  '/nodes/ovh1/lxc/103/config',
  '/status/datastore-usage',
];

/** Words that rows have, with values that they should not. */
const keys = [
  'id',
  'upid',
  'type',
  'vmid',
  'node',
  'status',
  'storage',
  'disk',
  'maxdisk',
  'target',
  'guest',
  'last_sync',
  'next_sync',
  'fail_count',
  'n',
  't',
  'health',
  'name',
  'notafter',
  'filename',
  'exitstatus',
  'endtime',
  'ctime',
  'volid',
  'Package',
  'nodeid',
  'quorate',
  'quorum_votes',
  'expected',
  'links',
  'State',
];
const values = fc.oneof(
  fc.constantFrom(null, '', '0', -1, 1e300, Number.MAX_SAFE_INTEGER, UPID, '103-0', 'RUNNING', '__proto__', [], {}),
  fc.string(),
  fc.double(),
);
const garbage = fc.oneof(
  fc.jsonValue(),
  fc.constantFrom('<html>502</html>', null, undefined, [], {}, [[]], [null]),
  fc.array(fc.dictionary(fc.constantFrom(...keys), values), { maxLength: 4 }),
  fc.dictionary(fc.constantFrom(...keys), values),
);

test('no answer, however spoilt, makes a watcher throw or lose its memory', () => {
  const step = fc.record({
    endpoint: fc.constantFrom(...ENDPOINTS, '/hooks/pve/off'),
    data: garbage,
    status: fc.constantFrom(200, 200, 200, 0, 401, 500, 595),
    via: fc.constantFrom('ovh1', 'pbs:main'),
    after: fc.integer({ min: -1000, max: 100_000 }),
  });
  fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
      const watch = new PlainDetectorDriver();
      let at = 1_795_000_000;
      for (const { endpoint, data, status, via, after } of steps) {
        at += after;
        watch.sees(endpoint, data, at, { status, via });
        watch.waits(at);
        for (const wanted of followUpEndpoints(watch.memory.parts, at)) expect(wanted).toMatch(/^\/nodes\//);
      }
    }),
    { numRuns: 300 },
  );
});

test('answers that hold nothing readable are no news', () => {
  const nothing = fc.constantFrom<unknown>(
    null,
    undefined,
    [],
    {},
    '',
    '<html>502</html>',
    7,
    true,
    [null, 1, 'x', [], {}],
    { data: [] },
    [{ vmid: 'x', id: 7, name: null }],
  );
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.constantFrom(...ENDPOINTS), nothing), { maxLength: 20 }), (answers) => {
      const watch = new PlainDetectorDriver();
      for (const [i, [endpoint, data]] of answers.entries()) watch.sees(endpoint, data, 1_795_000_000 + i);
      watch.waits(1_795_000_030);
      expect(watch.news).toEqual([]);
    }),
  );
});

test('every watcher has a name of its own, and hooks are for those that read them', () => {
  const names = allDetectors.map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
  expect(
    allDetectors
      .filter((watcher) => watcher.readsEndpoint('/hooks/pve/off'))
      .map(({ name }) => name)
      .sort(),
  ).toEqual(['backups', 'node certificates', 'notifications', 'pbs', 'replication', 'system SAN', 'updates', 'zfs']);
  expect(isWebhookEndpoint('/nodes/ovh1/hooks')).toBe(false);
});

test('an end that does not say how does not compile', () => {
  expectTypeOf({ phase: 'ends' } as const).not.toExtend<Course>();
  expectTypeOf<ReturnType<Detector['readAnswer']>[number]>().toExtend<Course>();
});

test('an empty answer now and then is no news', () => {
  expect(newsOfCase('31')).toEqual([]);
});

test.each(recordings('resources'))('$name is no news', ({ lines }) => {
  expect(lines).toEqual([]);
});

test.each(recordings('ceph'))('$name is told as it was', ({ expected, lines }) => {
  expect(lines).toMatchObject([expected.event]);
});
