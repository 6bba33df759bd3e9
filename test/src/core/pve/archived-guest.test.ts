import { expect, test } from 'vitest';
import { parseArchivedConfig, withArchivedNotes } from '../../../../src/core/pve/archived-guest.ts';

test('a container’s configuration in its backup: no address stays in what is sent again', () => {
  const file = `#notes: with a colon
arch: amd64
hookscript: local:snippets/nas.pl
hostname: wiki
mp0: local-zfs:subvol-117-disk-1,mp=/srv,backup=1,size=512M
mp1: /mnt/nas,mp=/nas
net0: name=eth0,bridge=vmbr0,firewall=1,gw=10.1.0.1,hwaddr=BC:24:11:00:01:17,ip=10.1.0.117/24,type=veth
rootfs: local-zfs:subvol-117-disk-0,size=8G
unprivileged: 1

[before]
hostname: older
`;
  expect(parseArchivedConfig(file)).toEqual({
    name: 'wiki',
    notes: 'notes: with a colon',
    mac: 'BC:24:11:00:01:17',
    setup: expect.objectContaining({ unprivileged: true, snippets: [expect.objectContaining({ key: 'hookscript' })] }),
    cards: [
      { key: 'net0', ip: '10.1.0.117/24', gateway: '10.1.0.1', rest: 'name=eth0,bridge=vmbr0,firewall=1,type=veth' },
    ],
    disks: [
      {
        key: 'mp0',
        storage: 'local-zfs',
        mountpoint: '/srv',
        size: 512 * 1024 ** 2,
        held: true,
        rest: 'mp=/srv,backup=1',
      },
      { key: 'mp1', mountpoint: '/nas', size: 0, held: false, rest: 'mp=/nas' },
      { key: 'rootfs', storage: 'local-zfs', mountpoint: '/', size: 8 * 1024 ** 3, held: true, rest: '' },
    ],
  });
});

test('a VM’s: its card keeps the model, and its CD drive is no disk', () => {
  const file = `name: win
hostpci0: 0000:01:00.0
ide2: local:iso/win.iso,media=cdrom,size=5G
net0: virtio=BC:24:11:00:02:00,bridge=vmbr0,tag=7
scsi0: local-zfs:vm-200-disk-0,iothread=1,size=80G
scsi1: local-zfs:vm-200-disk-1,backup=0,size=1T
#qmdump#map:scsi0:drive-scsi0:local-zfs::
`;
  const { cards, disks, setup } = parseArchivedConfig(file);
  expect(cards).toEqual([{ key: 'net0', rest: 'virtio,bridge=vmbr0,tag=7' }]);
  expect(setup.devices).toEqual([{ key: 'hostpci0' }]);
  expect(disks.map(({ key, held, size }) => [key, held, size / 1024 ** 3])).toEqual([
    ['scsi0', true, 80],
    ['scsi1', false, 1024],
  ]);
});

test('notes are decoded, without vzdump’s comments, old markers and the notes of snapshots', () => {
  const file =
    '#bascule%3Aabcd1234 asked by Al\n## Caf%C3%A9%3A 5%\n#\n#{run}\nname: a\n#qmdump#map:scsi0:drive-scsi0:z::\n[old]\n#then\n';
  expect(parseArchivedConfig(file).notes).toBe('# Café: 5%\n\n{run}');
});

test('long notes displace the bot’s words first, and never its marker', () => {
  const ofBot = 'Restored by Bascule\nbascule:abcd1234 asked by Al';
  expect(withArchivedNotes(ofBot, 'x')).toBe(`${ofBot}\nx`);
  for (const length of [8175, 8192])
    expect(withArchivedNotes(ofBot, 'x'.repeat(length))).toBe(`bascule:abcd1234\n${'x'.repeat(8175)}`);
});
