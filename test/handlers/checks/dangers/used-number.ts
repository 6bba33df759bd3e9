import { prunable } from '../../../support/commands/fake-cluster-reader.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind !== 'create') return false;
    world.backups.push(prunable(change.vmid, 48));
  },
  said: /was another guest's.*1 backup on backups/,
};
