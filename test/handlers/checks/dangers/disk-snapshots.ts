import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind !== 'attach-disk' && change.kind !== 'move-disk' && change.kind !== 'remove-disk') return false;
    const volid = (change.kind === 'attach-disk' && change.replaces) || change.volid;
    world.snapshotVolumes = { [change.vmid]: [{ key: 'rootfs', snapshot: 'v1', volid, replicate: true }] };
  },
  said: /Snapshots still need \S+ v1|snapshots stay on (the old disk|\S+) \(v1\)/,
};
