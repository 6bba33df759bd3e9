import { describe, expect, test } from 'vitest';
import { goldenPlan, planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { guest, scenarioWith } from '../../../support/commands/scenario.ts';
import { openTestWorld } from '../../../support/fakes/test-world.ts';
import { machine } from './sample-vm.ts';

const data = {
  ...{ key: 'mp0', storage: 'local-zfs', volid: 'local-zfs:subvol-103-disk-1', size: '100G', replicate: true },
  mountpoint: '/srv',
};

describe('ct resize', () => {
  test('disk:50G sets the total size, and disk:+10G adds to the size at the time of the approval', async () => {
    const world = fourNodes();
    expect((await planOf('ct resize', { vmid: '103', disk: '50G' }, world)).title).toContain('rootfs 50 GiB');
    const previous = await planOf('ct resize', { vmid: '103', disk: '+10G' }, world);
    world.guests[0] = { ...world.guests[0]!, volumes: [{ ...data, key: 'rootfs', size: '12G', mountpoint: '/' }] };
    const again = await planOf('ct resize', { vmid: '103', disk: '+10G' }, world, { previous });
    expect(again.steps[0]!.call).toMatchObject({ params: { size: '18G' } });
  });

  test('to resize one of several disks, volume: names its key or where it is mounted', async () => {
    const root = { ...data, key: 'rootfs', volid: 'local-zfs:subvol-103-disk-0', size: '8G', mountpoint: '/' };
    const { world } = scenarioWith(guest(103, { volumes: [root, data] }));
    const refusal = await refusalOf('ct resize', { vmid: '103', disk: '+1G' }, world);
    expect(refusal.next).toBe('say which one: volume:rootfs 8G, /; volume:mp0 100G, /srv');
    const plan = await planOf('ct resize', { vmid: '103', disk: '+1G', volume: '/srv' }, world);
    expect(plan.title).toBe('Resize CT 103 robotoff: mp0 101 GiB');
  });

  test('a disk without a limit gets none by adding to it, and a whole size is said to cap it', async () => {
    const world = await openTestWorld();
    world.guest(120)!.config['rootfs'] = 'local-zfs:subvol-120-disk-0,size=0T';
    world.simulator.world.volumes.find(({ volid }) => volid === 'local-zfs:subvol-120-disk-0')!.size = 0;
    await world.oscar.says('ct resize 120 disk:+10G');
    await world.oscar.reads('was not resized', 'Disk rootfs has no limit, so there is nothing to add to');
    await world.oscar.says('ct resize 120 disk:10G');
    const asked = await world.oscar.reads('resize CT 120 staging: rootfs 10 GiB', 'no limit → 10 GiB');
    expect(asked).toContain('Disk rootfs has no limit now. This caps it at 10 GiB');
    expect(asked).not.toContain('larger');
    await world.oscar.runsIt('resize CT 120');
    await world.oscar.reads('Resized: CT 120 staging has rootfs 10 GiB');
  });

  test('the storage decides whether a disk has a limit, and a cap below its content is refused', async () => {
    const world = fourNodes();
    const root = { volid: 'local-zfs:subvol-103-disk-0', content: 'rootdir', size: 0, at: 0, protected: false };
    world.contents = { 'ovh1/local-zfs': [root] };
    world.guests[0] = { ...world.guests[0]!, disk: 600 * GIB };
    const { why } = await refusalOf('ct resize', { vmid: '103', disk: '100G' }, world);
    expect(why).toBe('Disk rootfs holds 600 GiB, so it cannot be capped at 100 GiB');
  });

  test('calls a bind mount and the disk of another number what they are', async () => {
    const world = fourNodes();
    world.guests[0] = { ...world.guests[0]!, volumes: [{ ...data, storage: undefined, volid: '/tank/photos' }] };
    const { why } = await refusalOf('ct resize', { vmid: '103', disk: '+1G', volume: 'mp0' }, world);
    expect(why).toBe('The entry mp0 is a bind mount (/tank/photos on ovh1), and Proxmox does not manage its size');
    world.guests[0] = { ...world.guests[0], volumes: [{ ...data, volid: 'local-zfs:subvol-999-disk-0', owner: 999 }] };
    expect((await refusalOf('ct resize', { vmid: '103', disk: '+1G' }, world)).why).toContain(
      'another number in its name',
    );
  });
});

test('vm resize does not count media as disks', async () => {
  const plan = await planOf('vm resize', { vmid: '200', cores: '4', disk: '100' }, machine());
  const { text, file } = goldenPlan('vm resize', plan);
  await expect(text).toMatchFileSnapshot(file);
});
