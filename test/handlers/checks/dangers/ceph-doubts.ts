import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ world }) {
    const agreeing = ['ovh1', 'ovh2', 'ovh3'];
    world.ceph = { whole: true, doubts: ['MGR_DOWN'], agreeing, monitors: 3, disksOn: [], pools: [] };
  },
  said: /Ceph has no manager/,
};
