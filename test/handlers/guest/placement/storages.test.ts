import { expect, test } from 'vitest';
import type { Volume } from '../../../../src/core/cluster/cluster.ts';
import { fourNodes, GIB, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { places, possible, why } from '../migration/judged-targets.ts';

test('no guest goes to a node that is off, without the storage, or without room', async () => {
  const world = withNodesOff(fourNodes(), 'ovh2');
  world.storages['ovh3'] = [];
  const zfs = world.storages['ovh4']![0]!;
  world.storages['ovh4'] = [{ ...zfs, free: 5 * GIB }];
  const all = await places(103, {}, world);
  expect(possible(all)).toEqual([]);
  expect(why(all, 'ovh2')).toEqual(['ovh2 is offline']);
  expect(why(all, 'ovh3')).toEqual(['ovh3 has no storage local-zfs, where its rootfs is']);
  expect(why(all, 'ovh4')).toEqual(['The disks need 8 GiB, and local-zfs of ovh4 has 5 GiB free']);
});

test('a folder of the node holds a container back, unless every node has it', async () => {
  const bind: Volume = { key: 'mp0', volid: '/mnt/nas', replicate: false, mountpoint: '/nas' };
  expect(why(await places(110, { volumes: [bind] }), 'ovh2')).toEqual([
    'mp0 is /mnt/nas of ovh1, which does not move along',
  ]);
  expect(possible(await places(110, { volumes: [{ ...bind, everywhere: true }] }))).toHaveLength(3);
});
