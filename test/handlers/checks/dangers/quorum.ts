import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ world }) {
    world.membership = { quorate: false };
  },
  said: /no quorum/,
};
