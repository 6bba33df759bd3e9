import type { Danger } from '../danger.ts';

/** Proxmox still reports the storages as available. A move without a target names no node to ask. */
export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind === 'move' && change.target === undefined) return false;
    world.haveStoragesJustFailed = true;
  },
  said: /Storage \S+ does not answer on/,
};
