import { expect, test } from 'vitest';
import { volumesNotBackedUp } from '../../../handlers/guest/backups.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';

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
  ['an unused disk', { rootfs: 'z:subvol-1-disk-0', unused0: 'z:subvol-1-disk-3' }, ['unused0 z:subvol-1-disk-3']],
])('no backup holds what vzdump leaves out of %s', (_what, config, expected) => {
  expect(volumesNotBackedUp(parseGuestSetup(config).volumes)).toEqual(expected);
});
