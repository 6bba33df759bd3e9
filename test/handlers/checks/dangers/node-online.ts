import { withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import { type Danger, isRecovery } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    if (!guest || isRecovery(plan)) return false;
    withNodesOff(world, guest.node);
  },
  said: /is offline/,
};
