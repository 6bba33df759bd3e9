import type { Backup, BackupJob } from '../../../src/core/cluster/cluster.ts';
import { backupJob, type FakeWorld, prunable } from '../../support/commands/fake-cluster-reader.ts';
import { world } from '../../support/commands/scenario.ts';
import { BACKUP_OF_110 } from './sample-changes.ts';

export const jobs = (...backupJobs: BackupJob[]) => world({ backupJobs });
export const forAll = (id: string, parts: Partial<BackupJob> = {}) => backupJob(id, [], { all: true, ...parts });

/** The backups are given by their age in days. Each run of a job adds one, and then prunes. */
export const aged = (vmid: number, days: number, parts: Partial<Backup> = {}) =>
  prunable(vmid, days * 24, 'lxc', parts);
export const kept = (vmid: number, ...days: number[]) => world({ backups: days.map((age) => aged(vmid, age)) });
export const keepsOne = { keep: { last: 1 } };
export const strictOnOvh2 = jobs(forAll('strict', { node: 'ovh2', ...keepsOne }));
export const holds = (parts: NonNullable<FakeWorld['archived']>[string]) =>
  world({ archived: { [BACKUP_OF_110]: parts } });
