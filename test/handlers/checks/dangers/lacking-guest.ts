import { keeping, setAside } from '../../../support/commands/set-aside.ts';
import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ guest, plan }) {
    // Only a guest that is off, and keeps its disks, can still lack one.
    if (guest?.status !== 'stopped' || /recover|restore/.test(plan.command)) return false;
    const { vmid, type = 'lxc', name = '' } = guest;
    return { kept: keeping([setAside({ vmid, type, name })], 0, { unsaved: [], lacks: ['mp0 /srv'] }) };
  },
  said: /restored without mp0/,
};
