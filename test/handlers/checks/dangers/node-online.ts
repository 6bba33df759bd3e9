import { type Danger, isRecovery, switchOff } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    if (!guest || isRecovery(plan)) return false;
    switchOff(world, guest.node);
  },
  said: /is offline/,
};
