import { expect, test } from 'vitest';
import { CLOCK, HostsDriver, nasAway, one, SERVICES, UNITS } from './hosts-driver.ts';

test('a failed service is posted after five minutes, whatever its name, and no bad answer ends that', () => {
  const cluster = new HostsDriver();
  cluster.answers[UNITS] = { failed: ["l'été 2.service", 'pve-container@101.service'] };
  expect(cluster.lives(5)).toEqual([]);
  expect(cluster.lives(1)).toEqual([expect.stringContaining("systemctl status -- 'l'\\''été 2.service'")]);
  for (const bad of [504, 500, 0, null, {}, { failed: [1] }]) {
    cluster.answers[UNITS] = bad;
    expect(cluster.lives(2)).toEqual([]);
    expect(cluster.report.unknown).toContainEqual(expect.stringMatching(/^Services of a: /));
  }
  cluster.nodes = { b: { online: true } };
  expect(cluster.lives(1)).toEqual(['unseen: a is no longer a member of the cluster']);
});

test('a daemon of Ceph is left to the alert of Ceph', () => {
  const cluster = new HostsDriver();
  cluster.answers[UNITS] = { failed: ['ceph-osd@1.service'] };
  cluster.has('ceph', 'osd.1 DOWN');
  expect(cluster.lives(9)).toEqual([]);
  expect(cluster.report.troubles).toHaveLength(1);
});

test.each([
  ['wg-quick@wg0.service', 'vpn', 'vpn/a/wg0', 0],
  ['srv-nas.mount', 'storage', 'storage/share/srv/nas', 0],
  ['srv-nas.mount', 'storage', 'storage/zfs/a/tank', 1],
] as const)('%s beside the %s alert %s is posted %i times', (unit, name, key, times) => {
  const cluster = new HostsDriver();
  cluster.answers[UNITS] = { failed: [unit] };
  cluster.has(name, 'DOWN');
  Object.assign(cluster.others[0]!.troubles[0]!, { key });
  expect(cluster.lives(9)).toHaveLength(times);
});

test('a tunnel that has been down for a day hides no service that fails now', () => {
  const cluster = new HostsDriver();
  cluster.has('vpn', 'DOWN');
  cluster.at += 86_400;
  cluster.answers[UNITS] = { failed: ['wg-quick@wg1.service'] };
  expect(cluster.lives(9)).toEqual(one('^Service FAILED: wg-quick@wg1'));
});

test.each([
  ['running', '^pvescheduler on a is no longer failed'],
  ['dead', '^unseen: pvescheduler on a: the API does not list it as running'],
])('a failed service that the API then lists as %s ends so', (state, words) => {
  const cluster = new HostsDriver();
  cluster.withAgent = [];
  cluster.answers[SERVICES] = [{ name: 'pvescheduler', state: 'failed' }];
  cluster.lives(9);
  cluster.answers[SERVICES] = [{ name: 'pvescheduler', state }];
  expect(cluster.lives(1)).toEqual(one(words));
});

test('the mount of a storage that is not available is left to the alert of that', () => {
  const cluster = new HostsDriver();
  cluster.rows = [{ ...nasAway, storage: 'usb-1' }];
  cluster.answers[UNITS] = { failed: ['mnt-pve-usb\\x2d1.mount', 'srv.mount'] };
  expect(cluster.lives(9)).toEqual(one('FAILED: srv.mount'));
});

test('where a node refuses or has no SSH the API is asked, and the report says what is unknown', () => {
  const cluster = new HostsDriver();
  cluster.answers = { [UNITS]: 403, [CLOCK]: 403, [SERVICES]: [{ name: 'pvescheduler', state: 'failed' }] };
  expect(cluster.lives(9)).toEqual(one('pvescheduler on a\nNo backup job'));
  expect(cluster.report.unknown).toEqual([
    'Clock, network and most services of b: no node account',
    'Clock and services of a: status 403',
  ]);
});
