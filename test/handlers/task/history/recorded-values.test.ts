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
  ['description', undefined, ' \n', undefined],
  ['hostname', 'a', 'b', 'Hostname: a → b'],
  ['cores', undefined, '2', 'Cores: default → 2'],
  ['tags', 'b;a', 'a;b', undefined],
  ['tags', undefined, 'prod', 'Tags: none → prod'],
  ['protection', undefined, '0', undefined],
  ['protection', '1', '0', 'Protection: yes → none'],
  ['template', '0', '1', 'Template: none → yes'],
  ['net0', undefined, 'bridge=a', 'net0: none → bridge=a'],
  ['net0', 'bridge=a', undefined, 'net0: bridge=a → none'],
  ['net0', 'bridge=a,mtu=9000', 'bridge=b,mtu=9000', 'Bridge of net0: a → b'],
  ['ide2', 'none,media=cdrom', 'a:iso/b.iso,media=cdrom', 'ide2: CD none → CD a:iso/b.iso'],
  ['scsi0', 'a:vm-1-disk-0,size=8G', 'a:vm-1-disk-0,size=8G,replicate=0', 'scsi0: a 8G → a 8G not replicated'],
  ['scsi1', undefined, '/dev/sdb,size=8G', 'scsi1: none → a path of the node 8G'],
  ['unused0', undefined, 'a:vm-1-disk-0', 'unused0: none → a'],
  ['ide0', undefined, 'a:vm-1-cloudinit,media=cdrom', 'ide0: none → cloud-init on a'],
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

test('a mount point is recorded with its path', () => {
  expect(recordedValue('mp0', 'a:subvol-1-disk-1,mp=/srv,backup=1,size=8G', 'lxc')).toBe('a 8G at /srv');
});

test('no more than 300 characters are kept of a line', () => {
  expect(recordedValue('name', 'a'.repeat(301), 'qemu')).toHaveLength(300);
});
