import { haSid } from '../../../../src/core/ha/ha.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, world }) {
    world.manager = { nodes: [], arming: 'freeze' };
    if (change.kind === 'ha' || change.kind === 'maintenance') return undefined;
    if (!guest) return false;
    const sid = haSid({ type: 'lxc', ...guest });
    const others = world.services.filter((service) => service.sid !== sid);
    world.services = [...others, { sid, node: guest.node, crmState: 'freeze', requested: 'started' }];
  },
  said: /arm-ha/,
};
