import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ world }) {
    for (const [node, storages] of Object.entries(world.storages))
      world.storages[node] = storages.map((storage) => ({ ...storage, free: 1024 ** 2 }));
  },
  said: /do not fit: 1 MiB free/,
};
