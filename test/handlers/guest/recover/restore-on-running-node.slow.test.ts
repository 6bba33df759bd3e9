import { expect, test } from 'vitest';
import { SITE_WORLDS } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import { haltGuest } from '../../../../adapters/simulator/cluster/world.ts';
import { basculeRights } from '../../../../adapters/simulator/index.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { endOfRun, runningOn, vm } from './failed-node.ts';

/** A single host with a container and a VM on its thin pool, a second storage, and a backup of each. */
async function openHost() {
  const site = SITE_WORLDS['one-host']();
  const storages = [
    ...site.storages,
    { id: 'tank', type: 'zfspool' as const, content: ['images', 'rootdir'], total: 2 ** 40 },
  ];
  const onPool = { node: 'pve', storage: 'local-lvm', onboot: true };
  const guests = [vm(101, { ...onPool, kind: 'lxc' }), vm(102, { ...onPool, drives: ['cloud-init'] })];
  const simulator = { world: { ...site, ...basculeRights(), storages, guests, backupJobs: [] }, speed: 0 };
  const world = await openTestWorld({ ssh: true, automations: [], simulator });
  const storage = storages.find(({ content }) => content.includes('backup'))?.id;
  for (const { vmid } of guests) {
    world.simulator.backups.add(vmid, { storage });
    haltGuest(world.guest(vmid)!);
  }
  return world;
}

test.each(['failed', 'empty'])('a single host gets the guests of its %s pool back with one approval', async (state) => {
  const world = await openHost();
  const cluster = world.simulator.world;
  const old = cluster.volumesOn('pve', 'local-lvm');
  if (state === 'failed') cluster.thinPools.setFault('pve', 'failed');
  else for (const { volid } of old) cluster.dropVolume(volid, 'pve');
  await world.oscar.says('recover pve');
  await world.oscar.reads('restore 2 guests');
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
  expect(runningOn(world, 'pve').sort()).toEqual([101, 102]);
  expect(world.guest(101)?.config['rootfs']).toMatch(state === 'failed' ? /^tank:/ : /^local-lvm:/);
  expect(cluster.state.keptConfigs).toHaveLength(2);
  if (state === 'failed') expect(cluster.volumesOn('pve', 'local-lvm')).toEqual(old);
});
