import { changeGuest, type Danger, isRecovery } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    if (!guest || isRecovery(plan)) return false;
    changeGuest(world, guest.vmid, { status: 'stopped' });
    world.disksOn = { [guest.vmid]: ['ovh4'] };
  },
  said: /not on \w+\. .* a copy/,
};
