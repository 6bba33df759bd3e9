import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan, world }) {
    if (!guest || plan.command === 'replication renew') return false;
    world.services = [{ sid: `ct:${guest.vmid}`, node: guest.node, crmState: 'started', state: 'started' }];
  },
  said: /"ha\.remove"/,
};
