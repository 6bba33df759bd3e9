import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, world }) {
    if (change.kind === 'move' && guest?.type === 'qemu') return false;
    world.membership = { expected: 6, needed: 4 };
  },
  said: /can lose no more nodes/,
};
