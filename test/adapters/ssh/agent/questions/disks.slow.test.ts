import { expect, test } from 'vitest';
import { nodeWith } from '../storage-node.ts';

test('a disk has the serial number of its label, and the bay of its enclosure or PCI slot', async () => {
  const answer = await nodeWith({
    '/sys/block/sdb/dev': '8:16\n',
    '/sys/block/sdb/sdb1/dev': '8:17\n',
    '/sys/block/sdb/device/enclosure_device:Slot 04': '',
    '/run/udev/data/b8:16':
      'S:disk/by-id/wwn-0x5000b\nS:disk/by-vdev/A4\nE:ID_SERIAL_SHORT=5000b\nE:ID_SCSI_SERIAL=ZC11\n',
    '/run/udev/data/b8:17': 'S:disk/by-partuuid/77-aa\n',
    '/sys/block/nvme0n1/device/address': '0000:5e:00.0\n',
    '/sys/bus/pci/slots/7/address': '0000:5e:00\n',
    '/sys/block/zd0/dev': '230:0\n',
  })('disks');
  expect(answer.facts.disks).toEqual([
    { ids: [], places: ['nvme0n1'], bay: 'PCI slot 7' },
    { ids: ['wwn-0x5000b', '77-aa'], places: ['sdb', 'A4'], serial: 'ZC11', bay: 'Slot 04' },
  ]);
});
