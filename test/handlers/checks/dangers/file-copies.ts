import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange: ({ around }) => ({ nodes: { ...around.nodes!, restrictsCopiesToRoot: async () => false } }),
  said: /can be read by every account/,
};
