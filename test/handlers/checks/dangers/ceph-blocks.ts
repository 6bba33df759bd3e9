import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange: ({ guest }) => guest !== undefined && { blockedStorages: ['local-zfs'] },
  said: /Ceph blocks the disks/,
};
