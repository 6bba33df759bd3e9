import { randomUUID } from 'node:crypto';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { addingStorage, afterwards, removingStorage } from './asking.ts';
import { type Container, container } from './container.ts';
import { machine } from './machine.ts';
import { fingerprint, richFolder } from './rich-folder.ts';

/** CT 340 has its root disk on LVM-thin. Its snapshot and its backup are made with the commands that Proxmox uses. */

const DISK = 'pve/vm-340-disk-0';
const SNAPSHOT = 'pve/snap_vm-340-disk-0_before';
const ARCHIVE = 'vzdump-lxc-340-2026_12_26-02_00_01.tar.zst';
const VIEW = '/mnt/ct340';
let guest: Container;
let original: string;

beforeAll(async () => {
  guest = await container(340, { system: 'none', mounts: ['/usr,mp=/usr,ro=1'] });
  await machine.sh(`truncate -s 128M /var/tmp/pve.img
    vgcreate pve $(losetup --find --show /var/tmp/pve.img)
    lvcreate --type thin-pool --size 64M --monitor n --name data pve
    lvchange --errorwhenfull y pve/data
    lvcreate --thin --virtualsize 128M --monitor n --name ${DISK} pve/data
    mkfs.ext4 -q -O mmp -E root_owner=100000:100000 /dev/${DISK}
    ${addingStorage('lvmthin: pve', 'vgname pve', 'thinpool data')}
    sed -i s/local-zfs:subvol/pve:vm/ /etc/pve/lxc/340.conf
    mkdir -p ${VIEW} /var/lib/vz/dump; mount /dev/${DISK} ${VIEW}
    install -d -o 100000 -g 100000 ${VIEW}/{srv,dev,proc,sys}; ln -s usr/{bin,lib,lib64} ${VIEW}
    head -c 4M /dev/urandom | install -o 100000 -g 100000 /dev/stdin ${VIEW}/large
    ${richFolder(`${VIEW}/srv/site`)}`);
  original = await fingerprint(`${VIEW}/srv/site`);
  await guest.start();
  await machine.sh(`lvcreate --monitor n -n ${SNAPSHOT} -pr -s ${DISK}
    printf '\\n[before]\\nrootfs: pve:vm-340-disk-0\\nsnaptime: 1798000000\\n' >> /etc/pve/lxc/340.conf
    lxc-usernsexec -m b:0:100000:65536 -- tar cpf - --one-file-system --sparse --numeric-owner --acls --xattrs \\
      --exclude=lost+found -C ${VIEW} ./ | zstd > /var/lib/vz/dump/${ARCHIVE}
    umount ${VIEW}`);
});

afterAll(async () => {
  await guest.remove();
  await machine.tries(`umount ${VIEW}`);
  await machine.until('vgremove -ff pve');
  await machine.sh(`${removingStorage('lvmthin: pve')}
    losetup --detach $(losetup -nO NAME --associated /var/tmp/pve.img)
    rm -f /var/tmp/pve.img /var/lib/vz/dump/${ARCHIVE}`);
});

const restoring = (path: string, from = 'before') => ({
  vmid: 340,
  run: randomUUID(),
  path,
  from,
  overwrite: true,
  stamp: '20261226T030000Z',
});

/** Restores a file, and runs a script when the snapshot is open and the copy is about to begin. */
async function restoreDisturbed(script: string): Promise<string> {
  const perl = `require "/usr/local/sbin/bascule-node"; my $run = \\&run_between;
    *run_between = sub { system q{${script}}; &$run }; exit main()`;
  const input = JSON.stringify({ v: 1, id: 'run-1', verb: 'file.restore', args: restoring('/large') });
  return (await machine.tries(`perl -T -e '${perl}'`, { input })).out;
}

test.each(['before', `local:backup/${ARCHIVE}`])('a folder comes back whole from %s, and is undone', async (from) => {
  await guest.sh('rm -r /srv/*; mkdir /srv/site; echo wrong > /srv/site/settings');
  const args = restoring('/srv/site', from);
  expect(await machine.ask('file.restore', args)).toMatchObject({ restored: '/srv/site' });
  await machine.sh(`[ ! -e /dev/${SNAPSHOT} ]; mount /dev/${DISK} ${VIEW}`);
  afterwards(`umount ${VIEW}`);
  expect(await fingerprint(`${VIEW}/srv/site`)).toBe(original);
  await machine.ask('file.undo', { vmid: 340, run: args.run });
  expect(await guest.sh('cat /srv/site/settings')).toBe('wrong\n');
});

test('an open snapshot is in no mount table, cannot be deleted, and is deactivated after a kill', async () => {
  const seen = await restoreDisturbed(`grep -s snap_ /proc/*/mounts; lvremove -f ${SNAPSHOT} 2>&1; kill -9 $PPID`);
  expect(seen.trim()).toMatch(/^Logical volume .* in use\.$/);
  await machine.until(`[ ! -e /dev/${SNAPSHOT} ]`);
});

test('a thin pool that fills during the copy is named, and the present file stays whole', async () => {
  await guest.sh('echo present > /large; sync -f /');
  // If the journal too needs a new block, ext4 turns read-only and the copy's folder stays. Here it always stays.
  await machine.sh(`mount /dev/${DISK} ${VIEW}; chattr +a ${VIEW}; umount ${VIEW}`);
  await machine.sh('lvcreate --thin --virtualsize 64M --monitor n --name filler pve/data');
  const { error } = JSON.parse(await restoreDisturbed('dd if=/dev/zero of=/dev/pve/filler bs=1M oflag=direct'));
  expect(error).toMatchObject({ kind: 'conflict', why: expect.stringContaining('the thin pool pve/data is full') });
  expect(error.why).toContain('still there: /.restore-');
  expect(await guest.sh('cat /large')).toBe('present\n');
});
