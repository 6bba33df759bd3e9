import { type Danger, isRecovery } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    // A recovery restores under a config without disks, and deletes none.
    if (!guest || isRecovery(plan)) return false;
    const volid = guest.volumes?.[0]?.volid ?? `local-zfs:subvol-${guest.vmid}-disk-0`;
    const volumes = [{ key: 'mp0', storage: 'local-zfs', volid, replicate: true }];
    world.guests.push({ vmid: 190, name: 'borrower', node: guest.node, volumes });
  },
  said: /the configuration of CT 190 borrower names it too/,
};
