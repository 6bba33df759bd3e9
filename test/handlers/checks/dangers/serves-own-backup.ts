import { card } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest, type Danger, isRecovery } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    // The guest of a failed node serves nothing.
    if (!guest || isRecovery(plan)) return false;
    changeGuest(world, guest.vmid, { status: 'running', networks: [card('10.0.0.9/24')] });
  },
  said: /serves the storage backups, so its backup could not be read/,
};
