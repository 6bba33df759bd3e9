import type { Danger } from '../danger.ts';

/** A disk that exists needs no room, but a storage that is active. */
export const danger: Danger = {
  arrange({ change, world }) {
    const trouble = change.kind === 'attach-disk' ? { active: false } : { free: 1024 ** 2 };
    for (const [node, storages] of Object.entries(world.storages))
      world.storages[node] = storages.map((storage) => ({ ...storage, ...trouble }));
  },
  said: /do not fit: 1 MiB free|is not active on/,
};
