import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange: ({ around }) => ({ nodes: { ...around.nodes!, closesCopies: async () => false } }),
  said: /can be READ by every account/,
};
