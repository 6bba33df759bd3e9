import { backupJob } from '../../../support/commands/fake-cluster-reader.ts';
import { changeGuest, type Danger } from '../danger.ts';

/** The only job is bound to the node that the guest has now. */
export const danger: Danger = {
  arrange({ change, guest, plan, world }) {
    const ruled = world.guests.find(({ vmid }) => vmid === plan.target.vmid);
    const node = (guest ?? ruled)?.node;
    if (node === undefined) return false;
    if (change.kind === 'pool') {
      changeGuest(world, change.vmid, { pool: 'old' });
      world.backupJobs = [backupJob('pooled', [], { pool: 'old' })];
      return;
    }
    // Of the changes to HA only those count that let the guest run on further nodes.
    if (change.kind === 'ha' && change.how !== 'add') return false;
    if (change.kind === 'ha-rule' && world.services.some(({ sid }) => sid.endsWith(`:${plan.target.vmid}`))) {
      const old = world.homes?.flatMap(({ nodes }) => nodes.map(({ name }) => name)) ?? [];
      const added = change.home?.nodes.filter(({ name }) => name !== node && !old.includes(name)) ?? [];
      if (old.length === 0 || added.length === 0) return false;
    }
    world.backupJobs = [backupJob('bound', [], { all: true, node })];
  },
  said: /(?:has|have) no backup job: job bound only takes guests on|drops out of backup job pooled/,
};
