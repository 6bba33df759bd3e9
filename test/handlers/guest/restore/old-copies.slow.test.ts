import { beforeEach, expect, test } from 'vitest';
import type { World } from '../../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { makeBackup } from '../../backup/backups-world.ts';

/** 104 mongodb is gone from ovh2, and ovh1 still has its replica, which is newer than its backup. */

let world: World;
beforeEach(async () => {
  world = await openTestWorld({ simulator: { speed: 1000 } });
  world.simulator.replicationRound();
  await makeBackup(world, 104);
});

const copies = () => world.simulator.world.volumes.filter(({ vmid, node }) => vmid === 104 && node === 'ovh1');

/** As a restore that broke off leaves it; `purge`: as destroyed in Proxmox, with its jobs. */
function isGone(purge: boolean): void {
  const cluster = world.simulator.world;
  const disks = cluster.volumes.filter(({ vmid, node }) => vmid === 104 && node === 'ovh2').map(({ volid }) => volid);
  cluster.state.guests.delete(104);
  for (const volid of disks) cluster.dropVolume(volid, 'ovh2');
  if (purge) cluster.state.jobs.delete('104-0');
}

async function restores(): Promise<string> {
  await world.alice.says('ct restore vmid:104 node:ovh2 overwrite:yes');
  await world.oscar.clicks('Approve', 'with its old number');
  return world.alice.reads('Restored: 104 mongodb is stopped');
}

test('its replication is kept from deleting the old copy, and renewed when somebody has looked', async () => {
  const [old] = copies();
  isGone(false);
  const card = await restores();
  expect(card).toContain('Replication 104-0 stays disabled: ovh1 has a copy of the old guest, perhaps with newer data');
  world.simulator.replicationRound();
  expect(copies()).toEqual([old]);
  await world.alice.clicks('Renew replication 104-0', 'Restored: 104');
  const plan = await world.alice.reads('renew replication 104-0');
  expect(plan).toContain('The copy on ovh1 will be deleted and made again.');
  await world.nina.clicks('Approve', 'renew replication 104-0');
  await world.slack.waitFor(() => {
    world.simulator.replicationRound();
    return copies().some(({ made }) => made !== old!.made);
  }, 'a copy of the restored disks');
  await world.alice.reads('Replication renewed: mongodb to ovh1');
});

test('without a job its card names the old copy, and how to check it', async () => {
  isGone(true);
  const card = await restores();
  expect(card).toContain('The guest is not replicated. ovh1 still has disks of the old guest');
  await world.alice.clicks('Show old disks on ovh1', 'Restored: 104');
  await world.alice.reads('Copy of 104 mongodb. Keep it');
});

test('without any copy its card offers to replicate it again', async () => {
  isGone(true);
  for (const { volid } of copies()) world.simulator.world.dropVolume(volid, 'ovh1');
  expect(await restores()).toContain('The guest is not replicated: no other node has a copy.');
});
