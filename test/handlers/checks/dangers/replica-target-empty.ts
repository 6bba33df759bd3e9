import { GIB } from '../../../support/commands/fake-cluster-reader.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind !== 'replication' || world.jobs.some(({ id }) => id === change.job)) return false;
    const { vmid, target } = change;
    const disk = { volid: `local-zfs:subvol-${vmid}-disk-0`, content: 'rootdir', vmid, size: GIB };
    world.contents = { ...world.contents, [`${target}/local-zfs`]: [{ ...disk, at: 0, protected: false }] };
  },
  said: /already has local-zfs:subvol-\d+-disk-0/,
};
