import { changeGuest, type Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    if (!guest || ['node update', 'node return'].includes(plan.command)) return false;
    changeGuest(world, guest.vmid, { tags: [...(guest.tags ?? []), 'terraform'] });
  },
  said: /terraform-managed/,
};
