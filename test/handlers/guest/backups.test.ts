import { expect, test } from 'vitest';
import { disksNotBackedUp, volumesNotBackedUp } from '../../../handlers/guest/backups.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';

test.each([
  [
    'a container without backup=1',
    { rootfs: 'z:subvol-1-disk-0,size=8G', mp0: 'z:subvol-1-disk-1,mp=/srv' },
    ['mp0 /srv'],
  ],
  ['a container with it', { rootfs: 'z:subvol-1-disk-0', mp0: 'z:subvol-1-disk-1,mp=/srv,backup=1' }, []],
  ['a bind mount, whatever it says', { mp0: '/mnt/nas,mp=/nas,backup=1' }, ['mp0 /nas']],
  [
    'a VM, whose disks are backed up unless excluded',
    { scsi0: 'z:vm-2-disk-0', scsi1: 'z:vm-2-disk-1,backup=0' },
    ['scsi1 z:vm-2-disk-1'],
  ],
  ['a VM with physical disks', { scsi1: '/dev/sdb', scsi2: '/dev/sdc,backup=0' }, ['scsi2 /dev/sdc']],
  ['an unused disk', { rootfs: 'z:subvol-1-disk-0', unused0: 'z:subvol-1-disk-3' }, ['unused0 z:subvol-1-disk-3']],
])('no backup holds what vzdump leaves out of %s', (_what, config, expected) => {
  expect(volumesNotBackedUp(parseGuestSetup(config).volumes)).toEqual(expected);
});

test('a backup leaves out excluded disks, devices and bind mounts', async () => {
  const reader = fakeView(fourNodes());
  const guest = await reader.guestDetail(await reader.findGuest('103'));
  const volumes = [
    ...guest.volumes,
    { key: 'mp0', storage: 'tank', volid: 'tank:cache', mountpoint: '/cache', notBackedUp: true, replicate: true },
    { key: 'mp1', volid: '/dev/sdb', notBackedUp: true, replicate: false },
    { key: 'mp2', volid: '/mnt/photos', mountpoint: '/photos', notBackedUp: true, replicate: false },
  ] as const;
  expect(volumesNotBackedUp(volumes)).toEqual(['mp0 /cache', 'mp1 /dev/sdb', 'mp2 /photos']);
  expect(disksNotBackedUp({ ...guest, volumes })).toEqual(['mp0 /cache', 'mp1 /dev/sdb']);
});
