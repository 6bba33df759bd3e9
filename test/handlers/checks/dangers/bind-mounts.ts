import { changeGuest, type Danger, isRecovery } from '../danger.ts';

const rawLines = [{ key: 'lxc.mount.entry', value: '/tank/photos srv/photos none bind,create=dir 0 0' }];

export const danger: Danger = {
  arrange({ world, guest, plan }) {
    // The configuration of a guest on a node that is off cannot be read by Proxmox.
    if (!guest || guest.type === 'qemu' || isRecovery(plan)) return false;
    changeGuest(world, guest.vmid, { rawLines });
  },
  said: /Not .*bind mount|\/tank\/photos/,
};
