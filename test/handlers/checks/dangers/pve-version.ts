import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ world }) {
    world.version = { major: 7, minor: 4, text: '7.4-17' };
  },
  said: /needs Proxmox VE 8 or newer, and this is 7.4-17/,
};
