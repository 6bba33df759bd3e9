import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ plan, world }) {
    for (const { name } of world.nodes) if (name !== plan.target.node) world.bridges[name] = ['vmbr9'];
  },
  said: /has no bridge vmbr0/,
};
