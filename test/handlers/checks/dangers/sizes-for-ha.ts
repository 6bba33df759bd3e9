import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, world }) {
    if (guest?.type !== 'qemu') return false;
    world.services = [{ sid: `vm:${guest.vmid}`, node: guest.node, crmState: 'started', state: 'started' }];
    const small = { cores: 2, memoryTotal: 2 * 1024 ** 3 };
    world.nodes = world.nodes.map((node) => (node.name === guest.node ? node : { ...node, ...small }));
  },
  said: /HA may put the guest on a node where it would not start/,
};
