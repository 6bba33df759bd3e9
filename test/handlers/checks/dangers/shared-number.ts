import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind !== 'create') return false;
    world.vmidsOfOtherClusters = [change.vmid];
  },
  said: /Another cluster uses the number \d+ and shares storage backups/,
};
