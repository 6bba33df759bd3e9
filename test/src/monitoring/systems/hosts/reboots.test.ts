import { expect, test } from 'vitest';
import { finalNews, newsAsJsonLine, readRecording, replay } from '../../../../../src/cli/replay.ts';
import { CLOCK, guest, HostsDriver, nasAway, nodeRow, one, T, UNITS } from './hosts-driver.ts';

test('five minutes after a node has started, “All back” is posted once', () => {
  const cluster = new HostsDriver().reboots();
  expect(cluster.lives(5)).toEqual([]);
  expect(cluster.lives(1)).toEqual(one(/^All back after the reboot of a\n/));
  expect(cluster.lives(20)).toEqual([]);
});

test('after a reboot, a node whose pvestatd hangs is neither all back nor without its storages', () => {
  const cluster = new HostsDriver().reboots();
  cluster.lives(2);
  Object.assign(cluster, { status: 'unknown', rows: [nasAway] });
  expect(cluster.lives(20)).toEqual([]);
  Object.assign(cluster, { status: 'online', rows: [] });
  expect(cluster.lives(9)).toEqual(one('^All back'));
});

test.each([
  ['node-lost', 'outage'],
  ['', 'restart'],
])('after a reboot, a node that did not say goodbye (%s) had no reboot', (state, word) => {
  expect(new HostsDriver().reboots(state).lives(9)).toEqual(one(`^All back after the ${word} of a\n`));
});

test('after a reboot, not all is back while a guest is off that ran until its node failed, even without “Start at boot”', () => {
  const cluster = new HostsDriver();
  cluster.down = { 101: { diedWithNode: true } };
  cluster.reboots('node-lost').rows = [guest(101), guest(102)];
  for (const vmid of [101, 102]) cluster.answers[`/nodes/a/lxc/${vmid}/config`] = {};
  expect(cluster.lives(9)).toEqual(one(/^a is up after its outage, with 1 guest still DOWN\n.*at boot: 101\n/));
});

test.each([
  ['is named', [], one(/^NOT back after the outage of a: 1 guest\nGuests of a no longer exist on any node/)],
  ['is not missed once it is listed again', [guest(101, { status: 'running' })], one('^All back')],
])('after an outage, a guest that ran there and has vanished %s', (_name, later, expected) => {
  const cluster = new HostsDriver();
  const others = [102, 103].map((vmid) => guest(vmid, { status: 'running' }));
  cluster.rows = [guest(101, { status: 'running' }), ...others];
  cluster.reboots('node-lost').rows = others;
  cluster.lives(1);
  cluster.rows = [...others, ...later];
  expect(cluster.lives(9)).toEqual(expected);
});

test.each([nasAway, guest(103, { hastate: 'error' })])('after a reboot, %o is not back when it is removed', (row) => {
  const cluster = new HostsDriver().reboots();
  cluster.rows = [row];
  expect(cluster.lives(9)).toEqual(one('^NOT back'));
  cluster.rows = [];
  expect(cluster.lives(1)).toEqual(one('^unseen: what was missing on a: some of it was removed'));
});

test.each<[string, (cluster: HostsDriver) => unknown]>([
  ['Services: status 504', ({ answers }) => Object.assign(answers, { [UNITS]: 504 })],
  ['Clock: no answer since', ({ answers }) => delete answers[CLOCK]],
  ['whether 1 stopped guest should run', ({ rows }) => rows.push(guest(101))],
  ['Paths of a: it hangs', (cluster) => cluster.has('san', '', ['Paths of a: it hangs'])],
])('after a reboot, unknown is not back: %s', (what, happens) => {
  const cluster = new HostsDriver().reboots();
  happens(cluster);
  expect(cluster.lives(12)).toEqual(one(`^a is up after its reboot, but NOT all could be checked\nUnknown: ${what}`));
});

test('after a reboot, a storage that was off before, and a guest that ran and was stopped, are not missing', () => {
  const cluster = new HostsDriver();
  cluster.rows = [nasAway, guest(101, { status: 'running' })];
  cluster.answers['/nodes/a/lxc/101/config'] = { onboot: 1 };
  cluster.reboots().lives(3);
  cluster.rows = [nasAway, guest(101)];
  expect(cluster.lives(5)).toEqual(one(/^All back.*Also open: Storage nas/s));
});

test('after a reboot, an uptime that is only a little older than the last is no reboot', () => {
  const cluster = new HostsDriver();
  cluster.bootedAt = T - 1000;
  cluster.lives(1);
  cluster.bootedAt += 70;
  expect(cluster.lives(10)).toEqual([]);
});

test('after a reboot, a replay has its row', () => {
  const timeline = [9000, 30, 150, 270, 390].flatMap((uptime, n) =>
    Object.entries({
      '/cluster/status': [
        { type: 'cluster', quorate: 1 },
        { type: 'node', name: 'a', online: 1 },
      ],
      [UNITS]: { failed: n > 0 ? ['pvescheduler.service'] : [] },
      '/cluster/resources': [nodeRow(uptime)],
    }).map(([endpoint, data]) => ({ t: n * 120, via: 'a', endpoint, status: 200, body: { data } })),
  );
  const news = finalNews(replay(readRecording(JSON.stringify({ meta: { t0: T }, timeline }), 'reboot')));
  const rows = news.filter(({ kind }) => kind.startsWith('host-')).map((row) => JSON.parse(newsAsJsonLine(row)));
  expect(rows).toMatchObject([{ kind: 'host-trouble', incident: 'nodes/a/reboot', missing: ['1 service'] }]);
});

// biome-ignore format: this is a table
test.each([
  ['that was set aside is not missed', { away: [101] }, [], 'In another cluster, and not to be started here: 101'],
  ['that has vanished and runs on a spare is not missed', { runningTwins: { 101: { isStaleHere: false } } }, [], 'In another cluster'],
  ['that is a stale twin is not to be started', { runningTwins: { 101: { isStaleHere: true } } }, [guest(101)], 'In another cluster'],
  ['that may be newer than its twin is still down', { runningTwins: { 101: { isStaleHere: false } } }, [guest(101)], '^NOT back'],
])('after an outage, a guest %s', (_name, otherClusters, rows, expected) => {
  const cluster = new HostsDriver();
  cluster.rows = [guest(101, { status: 'running' })];
  cluster.answers['/nodes/a/lxc/101/config'] = { onboot: 1 };
  Object.assign(cluster.reboots('node-lost'), { otherClusters, rows });
  expect(cluster.lives(9)).toEqual(one(expected));
});

// biome-ignore format: this is a table
test.each([
  ['was set aside since is not back', { away: [101] }, [], /^a is up after its outage, but not all .*\nIn another cluster.*: 101/],
  ['was destroyed since is not missed', {}, [], /^All back/],
  ['root has brought back from being set aside is back', { away: [101] }, [guest(101, { status: 'running' })], /^All back/],
])('a guest that booted with its node and %s', (_name, otherClusters, rows, expected) => {
  const cluster = new HostsDriver();
  cluster.rows = [guest(101, { status: 'running' })];
  cluster.reboots('node-lost').lives(3);
  Object.assign(cluster, { otherClusters, rows });
  expect(cluster.lives(6)).toEqual(one(expected));
});
