import { expect, test } from 'vitest';
import { disksOfCopy } from '../../../../src/core/pve/copied-disks.ts';
import { parseGuestSetup } from '../../../../src/core/pve/guest-config.ts';

const [IN, OUT, CD] = ['z:vm-2-disk-0', 'z:vm-2-disk-1,backup=0,replicate=0', 'local:iso/a.iso,media=cdrom'];
const storageOf = (id: string) => ({ shared: id === 'ceph' });

// biome-ignore format: one case on each line
test.each<[string, Record<string, string>, string | undefined]>([
  ['its only disk is left out', { boot: 'order=scsi0', scsi0: OUT, efidisk0: IN, tpmstate0: IN }, 'scsi0'],
  ['a data disk is left out', { boot: 'order=scsi1;scsi0', scsi0: OUT, scsi1: IN }, undefined],
  ['a CD and the network come first', { boot: 'order=ide2;net0;sata0', ide2: CD, net0: 'virtio', sata0: OUT, scsi0: IN }, 'sata0'],
  ['it starts from the network', { boot: 'order=net0', net0: 'virtio', scsi0: OUT }, undefined],
  ['it has a bootdisk', { boot: 'cdn', bootdisk: 'virtio0', scsi0: IN, virtio0: OUT }, 'virtio0'],
  ['its legacy order has no disk', { boot: 'legacy=dn', bootdisk: 'scsi0', scsi0: OUT }, undefined],
  ['it has no boot order', { ide0: 'z:vm-2-cloudinit,media=cdrom', scsi0: OUT, scsi1: IN }, 'scsi0'],
  ['its boot order names a disk that is gone', { boot: 'order=scsi0', virtio0: OUT }, 'virtio0'],
  ['only its EFI disk is left out', { boot: 'order=scsi0', scsi0: IN, efidisk0: OUT }, undefined],
])('a VM’s backup and replica agree on the missing system disk when %s', (_, config, expected) => {
  const missing = (['backup', 'replica'] as const).map((copy) => disksOfCopy(copy, parseGuestSetup(config), storageOf).missingDisk);
  expect(missing).toEqual([expected, expected]);
});

test.each<[string, Record<string, string>, string | undefined]>([
  [
    'a root disk with replicate=0',
    { rootfs: 'z:subvol-2-disk-0,replicate=0', mp0: 'z:subvol-2-disk-1,mp=/a' },
    'rootfs',
  ],
  ['the same on shared storage', { rootfs: 'ceph:vm-2-disk-0,replicate=0' }, undefined],
  ['a disk with the number of another guest', { scsi0: 'z:vm-3-disk-0' }, 'scsi0'],
  ['a physical disk that every node has', { scsi0: '/dev/sdb,replicate=0,shared=1' }, undefined],
])('only the replica can lack %s', (_, config, expected) => {
  const guest = { ...parseGuestSetup(config), vmid: 2 };
  expect(disksOfCopy('replica', guest, storageOf).missingDisk).toBe(expected);
  expect(disksOfCopy('backup', guest).missingDisk).toBeUndefined();
});
