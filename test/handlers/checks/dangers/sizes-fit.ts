import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, world }) {
    if (!guest) return false;
    world.nodes = world.nodes.map((node) => ({ ...node, cores: 1, memoryTotal: 1024 ** 3 }));
  },
  said: /has 1 core, not|memory in all, less than/,
};
