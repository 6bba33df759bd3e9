import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, world }) {
    if (!guest || change.kind !== 'configure' || !('sockets' in change.values)) return false;
    world.nodes = world.nodes.map((node) => (node.name === guest.node ? node : { ...node, cores: 2 }));
  },
  said: /may be too large for/,
};
