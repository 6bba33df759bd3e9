import { expect, test } from 'vitest';
import { finalNews } from '../../../../../src/cli/replay.ts';
import type { News, Observation } from '../../../../../src/core/alerts/news.ts';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { incidentOffers } from '../../../../../src/incidents/cards/buttons.ts';
import { incidentCard } from '../../../../../src/incidents/cards/card.ts';
import { followUpEndpoints } from '../../../../../src/monitoring/detectors/detector-list.ts';
import { describeDataLoss } from '../../../../../src/monitoring/detectors/ha/data-loss.ts';
import { blankDetectorMemory, type DetectorMemory, detectNews } from '../../../../../src/monitoring/detectors/index.ts';
import { cardContext, of } from '../../../incidents/failover/failover-samples.ts';
import { stories } from './ha-stories.ts';

/** What a failover cost depends on where each disk lies; that is asked once the guest has moved. */

const { observations } = stories.find(({ title }) => title === 'a node loses power')!.timeline;
const storages = [
  { type: 'storage', storage: 'ceph', node: 'ovh1', shared: 1 },
  { type: 'storage', storage: 'nfs', node: 'ovh1', shared: '1' },
  { type: 'storage', storage: 'local-zfs', node: 'ovh1', shared: 0 },
];

/** 103 has a replica on ovh3; `alone` takes its job away. */
function failover(config: unknown, { alone = false, status = 200, target = 'ovh3' } = {}) {
  let memory: DetectorMemory = blankDetectorMemory('off');
  const news: News[] = [];
  const asked: string[] = [];
  const see = (one: Observation) => {
    const seen = detectNews(memory, one);
    memory = JSON.parse(JSON.stringify(seen.memory));
    news.push(...seen.news);
  };
  for (const one of observations) {
    const { endpoint } = one;
    if (alone && endpoint.includes('replication')) continue;
    const elsewhere = (row: { guest: number }) => (row.guest === 103 ? { ...row, target } : row);
    if (endpoint.endsWith('/replication') && Array.isArray(one.data)) {
      see({ ...one, data: one.data.map(elsewhere) });
      continue;
    }
    see(endpoint === '/cluster/resources' ? { ...one, data: [...(one.data as object[]), ...storages] } : one);
    for (const wanted of followUpEndpoints(memory.parts, one.at)) {
      if (!wanted.endsWith('/103/config')) continue;
      asked.push(wanted);
      see({ ...one, endpoint: wanted, status, data: config });
    }
  }
  const told = news.filter(({ kind, guest }) => kind === 'ha-failover' && guest?.vmid === 103);
  return { asked, told, loss: finalNews(told)[0]!.dataLoss! };
}

test('all on shared storage: only what was not written yet', () => {
  const { loss, asked, told } = failover(
    { rootfs: 'ceph:vm-103-disk-0,size=8G', mp0: 'ceph:vm-103-disk-1,mp=/srv' },
    { alone: true },
  );
  expect(asked).toEqual(['/nodes/ovh3/lxc/103/config']);
  expect(loss).toMatchObject({ basis: 'shared storage ceph', seconds: [0, 0] });
  expect(told.at(-1)!.text).toContain('Lost only what was not yet written to shared storage ceph');
});

test('all replicated: as replication tells it, and said once', () => {
  const plain = failover(null);
  const { loss, told } = failover({ rootfs: 'local-zfs:subvol-103-disk-0,size=8G', memory: 512 });
  expect(loss).toEqual(plain.loss);
  expect(loss.basis).toBe('replication job 103-0 -> ovh3');
  expect(told).toEqual(plain.told);
});

test('mixed: disk by disk', () => {
  const { loss } = failover({
    rootfs: 'local-zfs:subvol-103-disk-0,size=8G',
    mp0: 'nfs:103/vm-103-disk-1.raw,mp=/srv',
    mp1: '/mnt/media,mp=/media,shared=1',
  });
  expect(loss.seconds![0]).toBeGreaterThan(200);
  expect(cardTextAsString(describeDataLoss(103, loss))).toBe(
    'rootfs lost up to 4 min 17 s of changes (5 min 27 s if its node was only cut off); mp0 on shared storage nfs; mp1 on shared folder',
  );
  const left = failover({
    rootfs: 'local-zfs:subvol-103-disk-0',
    mp0: 'local-zfs:subvol-103-disk-1,mp=/scratch,replicate=0',
  });
  expect(left.loss.seconds).toBeNull();
  expect(left.loss.basis).toBe('rootfs: replication job 103-0 -> ovh3; mp0: no replica on ovh3');
  expect(cardTextAsString(describeDataLoss(103, left.loss))).toBe(
    'rootfs lost up to 4 min 17 s of changes (5 min 27 s if its node was only cut off); mp0 data loss unknown (no replica on ovh3)',
  );
});

test('a guest that HA took to a node without its disks: the card says where they are, and what must not be removed', () => {
  const { told } = failover({ rootfs: 'local-zfs:subvol-103-disk-0' }, { target: 'ovh1' });
  const starting = told.findLast(({ endedAt }) => endedAt === undefined)!;
  expect(starting.facts?.missingDisks).toEqual({
    on: 'ovh3',
    from: 'ovh2',
    copies: [{ job: '103-0', node: 'ovh1' }],
    lossFromCopy: starting.dataLoss,
  });
  expect(starting.dataLoss).toMatchObject({ seconds: [247, 257], isForecast: true });
  const lines = incidentCard(of(starting), cardContext).lines!.map(cardTextAsString).join('\n');
  expect(lines).toContain(
    '103 robotoff has no disks on ovh3. ovh1 has a copy (103-0), and ovh2 has the disks themselves.',
  );
  const [offer] = incidentOffers(of(starting), cardContext, () => true);
  expect(offer).toMatchObject({ command: 'ct recover', options: { vmid: '103', target: 'ovh1' } });
  expect(lines).toContain('Do not remove or renew replication 103-0: that deletes the copy.');
  expect(lines).toContain('What changed after the last replication is only on ovh2.');
  expect(lines).toContain('Next: start it from the copy on ovh1: {root}ct recover vmid:103 target:ovh1');
});

test.each([
  ['its replica is there', { target: 'ovh3' }, 'local-zfs'],
  ['they lie on shared storage', { target: 'ovh1' }, 'ceph'],
])('no disks are missed where %s', (_, options, storage) => {
  const { told } = failover({ rootfs: `${storage}:subvol-103-disk-0` }, options);
  expect(told.filter(({ facts }) => facts?.missingDisks !== undefined)).toEqual([]);
});

test('a job that was first seen after it had turned round still counts as a replica, and as a danger', () => {
  const { told, loss } = failover({ rootfs: 'local-zfs:subvol-103-disk-0' }, { target: 'ovh2' });
  expect(loss).toMatchObject({ basis: 'replication job 103-0 -> ovh3', seconds: null });
  expect(told.at(-1)?.facts?.rescue).toEqual([{ job: '103-0', returns: 'ovh2' }]);
});

test('local and without a job: there is no copy, whatever is lost', () => {
  const { loss } = failover({ rootfs: 'local-zfs:subvol-103-disk-0' }, { alone: true });
  expect(loss).toMatchObject({ basis: 'no replica on ovh3', seconds: null });
});

test.each([
  ['no right to read it', null, 403],
  ['an unknown storage', { rootfs: 'elsewhere:x' }, 200],
  ['no config', 'x', 200],
])('with %s nothing is claimed, and it is not asked for ever', (_, config, status) => {
  const { loss, asked } = failover(config, { alone: true, status });
  expect(loss).toMatchObject({ basis: 'no replication job, and its disks are not known', seconds: null });
  expect(asked.length).toBeLessThan(31);
});
