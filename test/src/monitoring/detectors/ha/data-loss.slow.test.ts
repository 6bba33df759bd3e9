import { describe, expect, test } from 'vitest';
import { finalNews } from '../../../../../src/cli/replay.ts';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { describeDataLoss } from '../../../../../src/monitoring/detectors/ha/data-loss.ts';
import { afterFailover, DISABLED } from '../../../incidents/outage-cards.ts';
import { lose, powerLoss, recover, three } from '../../node-timelines.ts';
import { T0, told } from '../../timeline.ts';
import { failoverWith } from './failover-with-disks.ts';
import { story } from './ha-stories.ts';
import { cluster, lastOfKind } from './ha-timelines.ts';

test('disks on shared storage lose only what was not written yet', () => {
  const { loss, asked, told } = failoverWith(
    { rootfs: 'ceph:vm-103-disk-0,size=8G', mp0: 'ceph:vm-103-disk-1,mp=/srv' },
    { alone: true },
  );
  expect(asked).toEqual(['/nodes/ovh3/lxc/103/config']);
  expect(loss).toMatchObject({ basis: 'shared storage ceph', seconds: [0, 0] });
  expect(told.at(-1)!.text).toContain('Lost only what was not yet written to shared storage ceph');
});

test('the data loss of replicated disks goes by their replication job, and is reported once', () => {
  const plain = failoverWith(null);
  const { loss, told } = failoverWith({ rootfs: 'local-zfs:subvol-103-disk-0,size=8G', memory: 512 });
  expect(loss).toEqual(plain.loss);
  expect(loss.basis).toBe('replication job 103-0 -> ovh3');
  expect(told).toEqual(plain.told);
});

test('with disks of several kinds, the data loss is given for each', () => {
  const { loss } = failoverWith({
    rootfs: 'local-zfs:subvol-103-disk-0,size=8G',
    mp0: 'nfs:103/vm-103-disk-1.raw,mp=/srv',
    mp1: '/mnt/media,mp=/media,shared=1',
  });
  expect(loss.seconds![0]).toBeGreaterThan(200);
  expect(cardTextAsString(describeDataLoss(103, loss))).toBe(
    'rootfs lost up to 5 min 27 s of changes; mp0 on shared storage nfs; mp1 on shared folder',
  );
  const left = failoverWith({
    rootfs: 'local-zfs:subvol-103-disk-0',
    mp0: 'local-zfs:subvol-103-disk-1,mp=/scratch,replicate=0',
  });
  expect(left.loss.seconds).toBeNull();
  expect(left.loss.basis).toBe('rootfs: replication job 103-0 -> ovh3; mp0: no replica on ovh3');
  expect(cardTextAsString(describeDataLoss(103, left.loss))).toBe(
    'rootfs lost up to 5 min 27 s of changes; mp0 data loss unknown (no replica on ovh3)',
  );
});

test('a job that was first seen after it had turned round still counts as a replica, and as a danger', () => {
  const { told, loss } = failoverWith({ rootfs: 'local-zfs:subvol-103-disk-0' }, { target: 'ovh2' });
  expect(loss).toMatchObject({ basis: 'replication job 103-0 -> ovh3', seconds: null });
  expect(told.at(-1)?.facts?.rescue).toEqual([{ job: '103-0', returns: 'ovh2' }]);
});

test('local and without a job: there is no copy, whatever is lost', () => {
  const { loss } = failoverWith({ rootfs: 'local-zfs:subvol-103-disk-0' }, { alone: true });
  expect(loss).toMatchObject({ basis: 'no replica on ovh3', seconds: null });
});

test.each([
  ['no right to read it', null, 403],
  ['an unknown storage', { rootfs: 'elsewhere:x' }, 200],
  ['no config', 'x', 200],
])('with %s nothing is claimed, and it is not asked for ever', (_, config, status) => {
  const { loss, asked } = failoverWith(config, { alone: true, status });
  expect(loss).toMatchObject({ basis: 'no replication job, and its disks are not known', seconds: null });
  expect(asked.length).toBeLessThan(31);
});

test('a replication from a node on which the guest never ran does not make its replica newer', () => {
  const line = lose(cluster()).until(180);
  recover(line, 'ovh2', 'ovh1');
  line.jobs['103-0']!.source = 'ovh1';
  line.until(300).service('ct:103', { node: 'ovh3', state: 'started' });
  expect(lastOfKind(told(line.until(320).observations), 'ha-failover').dataLoss?.seconds).toEqual([247, 257]);
});

test('a loss of hours is rounded up', () => {
  expect(cardTextAsString(describeDataLoss(103, { basis: 'job', seconds: [0, 3601] }))).toBe(
    'lost up to 1 h 1 min of changes',
  );
});

test('a guest that HA restarts on its kept disks has lost what it wrote since the first outage', () => {
  const outage = afterFailover().sets(DISABLED).rejoins().minutes(5).failsOver('ovh3', 'ovh2');
  // Eleven minutes lie between the two failures, and a node fails within 10 s of its last sign of life.
  expect(outage.card('node/ovh3').text).toContain('and lost up to 12 min 20 s of changes');
});

describe('a replication that was due between the last look at it and the death of its node', () => {
  const line = three();
  line.jobs['103-0']!.lastSync = T0 - 260;
  const { observations } = powerLoss(line);
  /** As the job's row tells it at the last look. */
  const lossOf = (row: object) => {
    const seen = observations.map((one) =>
      one.endpoint === '/nodes/ovh2/replication' && Array.isArray(one.data)
        ? { ...one, data: one.data.map((job) => ({ ...job, ...row })) }
        : one,
    );
    const moved = finalNews(told(seen)).find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
    return { ...moved.dataLoss, text: moved.text };
  };

  test.each([
    ['was due', {}],
    ['ran already', { pid: 4711, last_try: T0 - 5, next_sync: T0 + 300 }],
  ])('may have saved what the known replica lacks: it %s', (_, row) => {
    expect(lossOf(row)).toMatchObject({ lastSync: T0 - 260, orNewer: true, seconds: [0, 317] });
    expect(lossOf(row).text).toContain('Lost up to 6 min 27 s of changes');
  });

  test.each([
    ['is disabled', { disable: 1 }],
    ['waits for its target', { fail_count: 2, last_try: T0 - 5, next_sync: 0 }],
    ['is being removed', { remove_job: 'full', next_sync: 1 }],
    ['was due only later', { next_sync: T0 + 100 }],
  ])('saved nothing when it %s', (_, row) => {
    expect(lossOf(row)).toMatchObject({ lastSync: T0 - 260, seconds: [307, 317] });
    expect(lossOf(row)).not.toHaveProperty('orNewer');
  });
});

test('a cut-off guest wrote until the watchdog reset its node', () => {
  const { final } = story('the HA master is cut off, and asked as well');
  const failover = final.find(({ kind }) => kind === 'ha-failover')!;
  expect(failover.facts?.cause).toBe('network partition, node reset by its watchdog');
  const [low, high] = failover.dataLoss!.seconds!;
  expect(high - low).toBe(80);
});

test('a replica that such a node may have brought up to date unseen is not called old', () => {
  const { observations } = story('a lost node is there again while HA still fences it');
  const unseen = observations.filter(({ at, endpoint }) => at < T0 + 100 || !endpoint.endsWith('/replication'));
  const failover = finalNews(told(unseen)).find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover.dataLoss).toMatchObject({ seconds: [0, 257], orNewer: true });
});

test('a guest that HA takes on from its replica has lost what the replica lacked', () => {
  const { final } = story('a guest does not start from its replica and is taken on');
  const failover = final.find(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103)!;
  expect(failover.dataLoss).toMatchObject({ basis: 'replication job 103-0 -> ovh3', seconds: [247, 257] });
});
