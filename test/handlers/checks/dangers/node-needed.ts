import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ world }) {
    world.ceph = { whole: false, agreeing: ['ovh1', 'ovh2', 'ovh3'], monitors: 3, disksOn: [], pools: [] };
  },
  said: /Ceph is currently missing copies/,
};
