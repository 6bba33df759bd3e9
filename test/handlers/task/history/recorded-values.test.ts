import { expect, test } from 'vitest';
import { describeValueChange, recordedValue } from '../../../../handlers/task/history/recorded-values.ts';

test.each([
  ['memory', '4096', '6144', 'Memory: 4 GiB → 6 GiB'],
  ['onboot', undefined, '1', 'Start at boot: no → yes'],
  ['onboot', undefined, '0', undefined],
  ['net0', 'bridge=a,tag=1', 'tag=1,bridge=a', undefined],
  ['net0', 'bridge=a', 'bridge=a,tag=20,mtu=9000', 'VLAN tag of net0: none → 20; mtu of net0: none → 9000'],
  ['scsi0', 'a:vm-1-disk-0,size=8G', 'a:vm-1-disk-1,size=8G', undefined],
  ['scsi0', 'a:vm-1-disk-0,size=8G', 'b:vm-1-disk-0,size=8G,backup=0', 'scsi0: a 8G → b 8G not in backups'],
  ['description', 'old', 'new', 'Notes changed'],
  ['description', 'same', 'same\n', undefined],
  ['args', '-vnc password', undefined, 'args removed'],
  ['searchdomain', undefined, 'of.cloud.init', 'searchdomain added'],
  ['parent', undefined, 'snap', undefined],
  ['lock', undefined, 'backup', undefined],
])('%s of a VM from %j to %j reads %j', (key, before, after, says) => {
  const [from, to] = [recordedValue(key, before, 'qemu'), recordedValue(key, after, 'qemu')];
  expect(from === to ? undefined : describeValueChange({ key, from, to }, 'qemu')).toBe(says);
});

test.each(['description', 'args', 'sshkeys', 'ciuser', 'cicustom', 'env', 'smbios1', 'of-a-later-release'])(
  'only 16 bits are kept of %s',
  (key) => expect(recordedValue(key, 'Tulip-Harbour-77', 'qemu')).toMatch(/^[0-9a-f]{4}$/),
);
