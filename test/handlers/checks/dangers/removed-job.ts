import type { Danger } from '../danger.ts';

/** The job is the only one. */
export const danger: Danger = {
  arrange({ change, world }) {
    if (change.kind !== 'remove-backup-job') return false;
    world.backupJobs = world.backupJobs.filter(({ id }) => id === change.job);
  },
  said: /No backup job is left for 103 robotoff/,
};
