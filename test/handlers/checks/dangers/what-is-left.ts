import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange: ({ guest, around }) =>
    guest && !around.asker?.schedule ? { damagedPools: { [guest.node]: ['tank'] } } : false,
  said: /damaged data in tank/,
};
