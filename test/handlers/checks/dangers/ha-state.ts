import { haSid } from '../../../../src/core/ha/ha.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, world }) {
    if (!guest) return false;
    const sid = haSid({ type: 'lxc', ...guest });
    const others = world.services.filter((service) => service.sid !== sid);
    world.services = [...others, { sid, node: guest.node, crmState: 'relocate', requested: 'started' }];
  },
  // Some commands refuse every guest of HA, and those of a node name the guest.
  said: /\bHA\b/,
};
