import { backupJob, prunable } from '../../../support/commands/fake-cluster-reader.ts';
import type { Danger } from '../danger.ts';

/** Old backups, and on every other node a job that keeps one. */
export const danger: Danger = {
  arrange({ guest, plan, world }) {
    const ruled = guest ?? world.guests.find(({ vmid }) => vmid === plan.target.vmid);
    if (!ruled) return false;
    world.backupJobs = world.nodes
      .filter(({ name }) => name !== ruled.node)
      .map(({ name }) => backupJob(`all-of-${name}`, [], { all: true, node: name, keep: { last: 1 } }));
    world.backups.push(...[400, 401].map((days) => prunable(ruled.vmid, days * 24, ruled.type)));
  },
  said: /If HA takes .* to ovh\d, backup job all-of-ovh\d \(keeps the last 1\) deletes \d backups/,
};
