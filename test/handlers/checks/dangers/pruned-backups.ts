import { backupJob, prunable } from '../../../support/commands/fake-cluster-reader.ts';
import type { Danger } from '../danger.ts';

/** Five old backups, and a job that keeps one and takes the guest only after the change. */
export const danger: Danger = {
  arrange({ change, guest, plan, world }) {
    const addBackups = (vmid: number, type = world.guests.find((one) => one.vmid === vmid)?.type) =>
      world.backups.push(...[400, 401, 402, 403, 404].map((days) => prunable(vmid, days * 24, type)));
    const keep = { last: 1 };
    switch (change.kind) {
      case 'set-retention':
        world.backupJobs = world.backupJobs.map((job) => ({ ...job, keep: 'all' }));
        for (const { vmid } of world.guests) addBackups(vmid);
        return;
      case 'set-backup-schedule':
        world.backupJobs = world.backupJobs.map((job) => ({ ...job, keep, schedule: 'yearly' }));
        for (const { vmid } of world.guests) addBackups(vmid);
        return;
      case 'join-backup-job':
        world.backupJobs = world.backupJobs.map((job) => (job.id === change.job ? { ...job, keep } : job));
        addBackups(change.vmid, plan.guests?.find(({ vmid }) => vmid === change.vmid)?.type);
        return;
      case 'pool':
        world.backupJobs = [backupJob('pooled', [], { pool: change.pool, keep })];
        addBackups(change.vmid);
        return;
      case 'create':
        if (plan.steps.some(({ probe }) => probe.kind === 'guest-gone')) return false;
        world.backupJobs = [backupJob('all', [], { all: true, keep })];
        addBackups(change.vmid, change.type);
        return;
      case 'move':
      case 'recover':
        world.backupJobs = world.nodes
          .filter(({ name }) => name !== guest?.node)
          .map(({ name }) => backupJob(`all-of-${name}`, [], { all: true, node: name, keep }));
        addBackups(change.vmid);
        return;
      default:
        return false;
    }
  },
  said: /will delete \d+ backups.* 2025.*"backup\.retention","risk":"destructive"/s,
};
