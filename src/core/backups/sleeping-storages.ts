import type { BackupJob, Storage } from '../cluster/cluster.ts';
import { unlessFailed } from '../failure.ts';

/**
 * Some sites enable a backup storage only while backups run, so that its server can sleep. Its backups are unknown
 * meanwhile. A storage that was disabled for good has no job, and changes no answer.
 */
export async function findSleepingStorages(
  storages: readonly Storage[],
  readJobs: () => Promise<readonly BackupJob[]>,
): Promise<Storage[]> {
  const disabled = storages.filter(({ isSwitchedOff, content }) => isSwitchedOff && content.includes('backup'));
  if (disabled.length === 0) return [];
  const jobs = (await unlessFailed(readJobs, 'no-privilege'))?.filter(({ enabled }) => enabled) ?? [];
  // Without any job, a program outside Proxmox starts the backups.
  if (jobs.length === 0) return disabled.filter(({ shared }) => shared);
  return disabled.filter(({ id }) => jobs.some(({ storage = 'local' }) => storage === id));
}
