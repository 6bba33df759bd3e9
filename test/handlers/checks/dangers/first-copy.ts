import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind !== 'replication' || change.target === undefined) return false;
    world.storages[change.target] = world.storages[change.target]!.map((storage) => ({ ...storage, free: 2 ** 20 }));
  },
  said: /local-zfs of \w+ has 1 MiB free/,
};
