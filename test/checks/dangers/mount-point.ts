import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind !== 'add-disk' || change.path === undefined) return false;
    const volid = `local-zfs:subvol-${change.vmid}-disk-0`;
    const volumes = [{ key: 'mp7', storage: 'local-zfs', volid, replicate: true, mountpoint: `${change.path}/db` }];
    changeGuest(world, change.vmid, { volumes: [{ ...volumes[0]!, key: 'rootfs', mountpoint: '/' }, ...volumes] });
  },
  said: /the new disk would hide it/,
};
