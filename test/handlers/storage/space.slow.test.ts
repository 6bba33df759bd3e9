import { expect, test } from 'vitest';
import { openQuietWorld } from '../checks/quiet-world.ts';

test('a disk with a free number that a running guest uses is not offered for deleting', async () => {
  const world = await openQuietWorld({ ssh: false });
  const volid = 'local-zfs:subvol-999-disk-0';
  const { volumes } = world.simulator.world;
  volumes.push({ ...volumes.find(({ vmid }) => vmid === 120)!, volid, vmid: 999 });
  await world.vera.says('storage space ovh4 local-zfs');
  await world.vera.reads(`pvesm free ${volid}`);
  world.guest(120)!.config['mp0'] = `${volid},mp=/data,size=2G`;
  await world.vera.says('storage space ovh4 local-zfs');
  const card = await world.vera.reads('used by 120 staging');
  expect(card).not.toContain('pvesm free');
});
