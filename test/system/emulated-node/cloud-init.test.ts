import { afterAll, beforeAll, expect, test } from 'vitest';
import { told } from './asking.ts';
import { machine } from './machine.ts';

/** VM 731 has failed over to ovh1, and has left its volumes on this node. */

const [DRIVE, DISK] = ['rpool/data/vm-731-cloudinit', 'rpool/data/vm-731-disk-0'];
const CONFIG = '/etc/pve/nodes/ovh1/qemu-server/731.conf';
const remove = (name: string) => told(`cloud-init/${name}`, 'vm.cloudinit.remove', { vmid: 731, storage: 'local-zfs' });

beforeAll(async () => {
  const nodelist = { ovh1: { id: 1, online: 1 }, ovh2: { id: 2, online: 1 } };
  await machine.put('/etc/pve/.members', JSON.stringify({ nodename: 'ovh2', cluster: { quorate: 1 }, nodelist }));
  await machine.sh(`mkdir -p $(dirname ${CONFIG}); echo 'ide2: local-zfs:vm-731-cloudinit,media=cdrom' > ${CONFIG}
    zfs create -s -V 4M ${DISK}; zfs create -s -V 64M ${DRIVE}; udevadm settle`);
});
afterAll(() =>
  machine.until(`rm -f ${CONFIG} /etc/pve/.members
    for volume in ${DRIVE} ${DISK}; do if zfs list $volume; then zfs destroy -r $volume; fi; done`),
);

test('a larger volume with the name of a cloud-init drive stays', async () => {
  expect(await remove('too-large')).toMatchObject({ kind: 'forbidden' });
  await machine.sh(`zfs list ${DRIVE}`);
});

test('the old drive goes with the snapshots that sanoid made of it, and the disk stays', async () => {
  await machine.sh(`zfs set volsize=4M ${DRIVE}; zfs snapshot ${DRIVE}@autosnap_hourly; udevadm settle`);
  expect(await remove('removed')).toMatchObject({ changed: true });
  expect((await machine.sh('zfs list -H -t all -o name | grep vm-731-')).trim()).toBe(DISK);
});
