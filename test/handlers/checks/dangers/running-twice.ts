import type { Danger } from '../danger.ts';

export const danger: Danger = {
  arrange({ change, world }) {
    const job = world.jobs.find(({ id }) => change.kind === 'replication' && id === change.job);
    if (!job) return false;
    world.copies = { [job.target]: [job.guest] };
  },
  said: /A second copy of .* runs on/,
};
