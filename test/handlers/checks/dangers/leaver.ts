import type { Danger } from '../danger.ts';

export const danger: Danger = {
  // An import gives nothing new.
  arrange: ({ plan }) => plan.command !== 'ssh adopt' && { hasDeparted: true },
  said: /has left the chat/,
};
