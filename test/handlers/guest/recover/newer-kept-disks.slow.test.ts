import { expect, test } from 'vitest';
import { SITE_WORLDS } from '../../../../adapters/simulator/cluster/site-worlds.ts';
import { HOUR, toSeconds } from '../../../../src/core/basics/time-units.ts';
import { letTimePass } from '../../../support/fakes/small-site.ts';
import { endOfRun, losePve2, openPair, runningOn, SAW, vm } from './failed-node.ts';

test('a VM comes back with its tags and its shared disk, and in a second outage from its newer kept disks', async () => {
  const share = { id: 'share', type: 'nfs' as const, content: ['images'], shared: true, total: 2 ** 40 };
  const moreDisks = [{ key: 'scsi1', disk: 8, storage: 'share', options: 'backup=0' }];
  const guests = [vm(102, { onboot: true, moreDisks, tags: 'old' }), vm(103, { onboot: true, drives: ['cloud-init'] })];
  const world = await openPair(
    guests,
    {},
    { replication: [], storages: [...SITE_WORLDS['two-nodes']().storages, share] },
  );
  const at = Math.floor(toSeconds(world.clock.now())) - 5 * HOUR;
  for (const { vmid } of guests) world.simulator.backups.add(vmid, { storage: 'backups', at });
  const { scsi1 } = Object.assign(world.guest(102)!.config, { tags: 'new' });
  const original = world.guest(102);

  await losePve2(world);
  await world.oscar.says(`recover pve2 ${SAW}`);
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
  expect(world.guest(102)).toMatchObject({ node: 'pve1', running: true, config: { scsi1, tags: 'new' } });

  await world.simulator.plug('pve2');
  await letTimePass(world, 4, 2);
  await world.simulator.unplug('pve1');
  await letTimePass(world, 1);
  world.simulator.world.expect(1);
  await letTimePass(world, 3);
  await world.oscar.says(`recover 102 ${SAW}`);
  await world.oscar.reads('pve2 keeps disks of it from an earlier outage', 'newer than this backup');
  await world.oscar.fills('Kept disks of 102…', { seen: 'it is dark too' });
  await world.nina.reads('kept from an earlier outage');
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
  expect(world.guest(102)).toBe(original);

  await world.oscar.says(`recover 103 from:latest ${SAW}`);
  await world.nina.reads('estore VM 103');
  await world.nina.clicks('Approve');
  expect(await endOfRun(world)).toBe('done');
  expect(runningOn(world, 'pve2').sort()).toEqual([102, 103]);
}, 120_000);
