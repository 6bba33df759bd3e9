import { afterEach, beforeEach, expect, test } from 'vitest';
import { driveOf, poolStalls, replaceDrive } from '../../../../adapters/simulator/systems/drives.ts';
import { poolScans } from '../../../../adapters/simulator/systems/pools.ts';
import { addSan, setSanPath } from '../../../../adapters/simulator/systems/san.ts';
import { addShare, setShareHanging } from '../../../../adapters/simulator/systems/shares.ts';
import { OPS, openWorld, type World } from '../../../support/fakes/bot-world.ts';

/** A whole bot while the storage below its guests breaks and is fixed. */

let world: World;
beforeEach(async () => {
  world = await openWorld({ ssh: true, watch: true, cluster: { alerts: [{ slack: OPS }] } });
  addSan(world.simulator.world);
  addShare(world.simulator.world);
  await minutes(16);
});
afterEach(() => world?.close());

async function minutes(many: number): Promise<void> {
  for (let passed = 0; passed < many; passed++) {
    world.clock.passes(60_000);
    await world.polls();
  }
}

async function incidents(): Promise<string[]> {
  const all = await world.store.incidents({});
  const ours = all.filter(({ kind }) => /^(san|share|zfs|storage)-/.test(kind));
  return ours.map(({ state, news }) => `${state}: ${[...new Set(news.map(({ kind }) => kind))].join(', ')}`);
}

test('a dead SAN switch is one incident for all nodes', async () => {
  const switched = (up: boolean) => {
    for (const node of world.simulator.world.nodes.keys()) setSanPath(world.simulator.world, node, 1, up);
  };
  switched(false);
  await minutes(7);
  await world.oscar.reads('SAN');
  expect(await incidents()).toEqual(['open: san-trouble']);
  switched(true);
  await minutes(2);
  expect(await incidents()).toEqual(['resolved: san-trouble, san-ok']);
});

test('a share that hangs is one incident, also after Proxmox has noticed', async () => {
  setShareHanging(world.simulator.world, true);
  await minutes(12);
  await world.oscar.reads('Share “backups” HANGS on every node', 'Backups at risk: 101 proxy');
  setShareHanging(world.simulator.world, false);
  await minutes(2);
  await world.oscar.reads('Resolved: Share backups works again');
  expect(await incidents()).toEqual(['resolved: share-trouble, share-ok']);
});

test('the card of a degraded pool names the disk to pull and the time left', async () => {
  const node = world.simulator.world.node('ovh2');
  node.pools = new Map([['local-zfs', 'DEGRADED']]);
  node.faulted = new Map([['local-zfs', 'ata-ST4000-ovh2-B']]);
  await minutes(16);
  await world.oscar.reads('ZFS pool DEGRADED: local-zfs on ovh2', 'serial ZC1OVH2B, bay 2');
  poolScans(world.simulator.world).set('ovh2', 'resilver in progress 1T resilvered, 25.10% done, 02:05:11 to go');
  await minutes(6);
  await world.oscar.reads('about 2 h 5 min left');
  node.pools.clear();
  node.faulted.clear();
  await minutes(16);
  expect(await incidents()).toEqual(['resolved: zfs-degraded, zfs-ok']);
});

test('a worn SSD and a stalled pool are posted and end, and a sleeping disk is not woken', async () => {
  const { world: cluster } = world.simulator;
  driveOf(cluster, 'ovh1', 'sda').isAsleep = true;
  driveOf(cluster, 'ovh3', 'sdb').lifeLeft = 8;
  world.clock.passes(86_400_000);
  poolStalls(cluster).set('ovh2', Math.floor(world.clock.now() / 1000));
  await minutes(8);
  await world.oscar.reads('Drive WORN on ovh3: /dev/sdb, 8 % of its life left', 'serial ZC1OVH3B');
  await world.oscar.reads('ZFS pool STALLS: local-zfs on ovh2');
  expect(driveOf(cluster, 'ovh1', 'sda').isAsleep).toBe(true);
  replaceDrive(cluster, 'ovh3', 'sdb');
  poolStalls(cluster).clear();
  await minutes(16);
  await world.oscar.reads('No longer seen: drive ZC1OVH3B on ovh3, which was replaced by ZC1OVH3BN');
  await world.oscar.reads('Resolved: The disks of ovh2 answer in time again');
});

test('a node whose pvestatd hangs makes no storage unavailable, and none is called fine by its old figures', async () => {
  await world.close();
  world = await openWorld({ watch: true, cluster: { alerts: [{ slack: OPS }] } });
  addShare(world.simulator.world);
  await minutes(2);
  world.simulator.world.node('ovh4').hasNoReports = true;
  await minutes(8);
  await world.oscar.reads('NOT MONITORED: guests and storages on ovh4');
  await world.oscar.says('system list');
  const list = await world.oscar.reads('Shares:', 'Space:');
  expect.soft(list).toContain('Shares: partly unknown');
  expect.soft(list).toContain('Space: partly unknown');
  expect(await incidents()).toEqual([]);

  world.simulator.world.node('ovh4').hasNoReports = false;
  await minutes(2);
  await world.oscar.says('system list');
  await world.oscar.reads('Shares: OK, 1 share', 'Space: OK');
});
