import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, world }) {
    if ((change.kind !== 'add-disk' && change.kind !== 'attach-disk') || change.path === undefined) return false;
    const volid = `local-zfs:subvol-${change.vmid}-disk-7`;
    const volumes = [{ key: 'mp7', storage: 'local-zfs', volid, replicate: true, mountpoint: `${change.path}/db` }];
    const own = guest?.volumes ?? [{ ...volumes[0]!, key: 'rootfs', mountpoint: '/' }];
    changeGuest(world, change.vmid, { volumes: [...own, ...volumes] });
  },
  said: /the new disk would hide it/,
};
