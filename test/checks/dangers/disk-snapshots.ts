import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind !== 'move-disk' && change.kind !== 'remove-disk') return false;
    world.snapshotVolumes = { [change.vmid]: [{ key: 'rootfs in snapshot v1', volid: change.volid, replicate: true }] };
  },
  said: /Snapshots still need \S+ v1|snapshots stay on the old disk \(v1\)/,
};
