import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ plan, world }) {
    const node = plan.target.id;
    world.guests.push({ vmid: 140, name: 'late', node, status: 'stopped' });
    world.services.push({ sid: 'ct:140', node, crmState: 'relocate', requested: 'started' });
  },
  said: /HA is still moving 140 late off/,
};
