import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, world }) {
    if (!guest) return false;
    const nas = { id: 'nas', type: 'nfs', content: ['images'], shared: true, active: true };
    world.storages[guest.node]!.push(nas);
    const disk = { key: 'scsi0', storage: 'nas', volid: `nas:${guest.vmid}/disk.qcow2`, replicate: true };
    changeGuest(world, guest.vmid, { type: 'qemu', status: 'running', volumes: [disk] });
  },
  said: /will not respond while a snapshot/,
};
