import { fakeNodes, zfsOf, zfsSnapshot } from '../../../support/commands/fake-nodes.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ around, guest, world }) {
    if (guest?.type !== 'qemu') return false;
    const volid = `local-zfs:vm-${guest.vmid}-disk-0`;
    Object.assign(guest, { volumes: [{ key: 'scsi0', storage: 'local-zfs', volid, size: '8G', replicate: false }] });
    world.jobs = world.jobs.filter((job) => job.guest !== guest.vmid);
    const zfsSnapshots = async () => zfsOf([zfsSnapshot('by-hand', 1, { role: 'scsi0' })], guest.vmid);
    return { nodes: { ...(around?.nodes ?? fakeNodes([guest.node])), has: () => true, zfsSnapshots } };
  },
  said: /would delete its ZFS snapshots made outside Proxmox \(by-hand\)/,
};
