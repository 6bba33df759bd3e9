import type { BackupJob } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { covers } from '../../../src/core/pve/backup-jobs.ts';
import type { GuestRef } from '../../../src/core/pve/operations.ts';
import { jobsIfSeen } from '../backups.ts';

/** What backup jobs mean for a copy. A job takes the guests that are there when it begins (Proxmox VE 9.2, source). */

/** Enabled jobs that would back the copy up. */
export async function jobsFor(
  copy: Pick<GuestRef, 'vmid' | 'node'> & { readonly pool?: string | undefined },
  { everything }: PlanContext,
): Promise<readonly BackupJob[]> {
  const { vmid, node, pool } = copy;
  const jobs = await jobsIfSeen(() => everything.backupJobs());
  return (jobs ?? []).filter((job) => job.enabled && covers(job, { vmid, node, ...(pool ? { pool } : {}) }));
}
