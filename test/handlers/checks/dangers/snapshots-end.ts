import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, guest, world }) {
    if (!guest || !('storage' in change)) return false;
    world.storages[guest.node] = world.storages[guest.node]!.map((one) =>
      one.id === change.storage ? { ...one, type: 'lvm' } : one,
    );
  },
  said: /can then have no snapshots/,
};
