import { card } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, world }) {
    if (!guest) return false;
    changeGuest(world, guest.vmid, { status: 'running', networks: [card('10.0.0.9/24')] });
  },
  said: /serves the storage backups, so its backup could not be read/,
};
