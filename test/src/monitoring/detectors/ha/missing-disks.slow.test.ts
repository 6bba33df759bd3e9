import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { incidentOffers } from '../../../../../src/incidents/cards/buttons.ts';
import { incidentCard } from '../../../../../src/incidents/cards/card.ts';
import { namesMissingDisk } from '../../../../../src/monitoring/detectors/ha/missing-disks.ts';
import { letTimePass } from '../../../../support/fakes/small-site.ts';
import { openTestWorld } from '../../../../support/fakes/test-world.ts';
import { cardContext, of } from '../../../incidents/failover/failover-samples.ts';
import { lose, recover } from '../../node-timelines.ts';
import { Timeline } from '../../timeline.ts';
import { failoverWith } from './failover-with-disks.ts';
import { inError, lastOf, newsOf } from './ha-timelines.ts';

test('a guest that HA took to a node without its disks: the card says where they are, and what must not be removed', () => {
  const { told } = failoverWith({ rootfs: 'local-zfs:subvol-103-disk-0' }, { target: 'ovh1' });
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
  const { told } = failoverWith({ rootfs: `${storage}:subvol-103-disk-0` }, options);
  expect(told.filter(({ facts }) => facts?.missingDisks !== undefined)).toEqual([]);
});

const NO_DATASET = "zfs error: cannot open 'rpool/data/subvol-103-disk-0': dataset does not exist";

test('a failover to a node without a copy names the good one although no config was read, and the node once it is up', () => {
  const line = lose(new Timeline().guest(103, 'robotoff', 'ovh2', { target: 'ovh1' })).until(180);
  recover(line, 'ovh2', 'ovh3');
  inError(line.until(200)).until(260);
  const failed = () => newsOf(line).findLast(({ kind }) => kind === 'ha-failover-failed');
  expect(failed()?.text).toContain('no disks on ovh3. ovh1 has a copy (103-0), and ovh2 has the disks themselves.');
  line.node('ovh2', { up: true, state: 'online' }).until(400);
  expect(failed()?.facts?.['missingDisks']).toMatchObject({ from: 'ovh2', fromIsUp: true });
});

test.each([
  ['before', 130],
  ['after', 70],
])('a guest that left a living node says where its disks are, when its start task is read %s HA gives up', (_, at) => {
  const line = new Timeline().guest(103, 'robotoff', 'ovh2', { target: 'ovh1' }).until(40);
  line.service('ct:103', { state: 'starting' }).until(50);
  line.service('ct:103', { node: 'ovh3' }).until(70).task('vzstart', 'ovh3', 103, 'root@pam', NO_DATASET);
  const { text } = lastOf(inError(line.until(at)).until(200), 'ha/ct:103')!;
  expect(text).toContain('no disks on ovh3. ovh1 has a copy (103-0), and ovh2 has the disks themselves.');
  expect(text).toContain('Next: give 103 back to ovh2, which is up: {root}ct recover vmid:103 target:ovh2');
});

test('no other node is said to have a disk that an updated node misses on a shared storage', () => {
  const error = 'volume vm-200-disk-0 does not exist on storage san';
  expect([true, false].map((shared) => namesMissingDisk(error, { storages: { san: { shared } } }))).toEqual([
    false,
    true,
  ]);
});

test('a start that an updated node refuses at once gets a failover card that says where the disk is', async () => {
  // At any other speed, the simulator fences faster than Proxmox can, and the move does not count as a failover.
  const world = await openTestWorld({ watch: true, automations: [], simulator: { speed: 1 } });
  world.guest(103)!.config['mp0'] = 'local-zfs:subvol-103-disk-1,mp=/data,replicate=0,size=50G';
  await letTimePass(world, 2);
  await world.simulator.unplug('ovh2');
  await letTimePass(world, 5, 0.25);
  await world.oscar.reads('Failover', 'does not exist on storage local-zfs', 'lacks some of its disks (mp0) on ovh3');
});
