import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, world }) {
    if (guest?.type !== 'qemu') return false;
    world.settings = { [guest.vmid]: { numa: { next: '1' }, numa0: { next: 'cpus=0,memory=1000' } } };
  },
  said: /NUMA nodes \(numa0\) have 1000 MiB/,
};
