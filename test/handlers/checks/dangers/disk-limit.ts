import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, world }) {
    if (!guest || guest.type === 'qemu' || change.kind !== 'resize-disk') return false;
    const volid = `local-zfs:subvol-${guest.vmid}-disk-0`;
    changeGuest(world, guest.vmid, { volumes: [{ key: change.disk, storage: 'local-zfs', volid, replicate: true }] });
  },
  said: /has no limit/i,
};
