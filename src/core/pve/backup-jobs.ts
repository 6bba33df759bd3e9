import type { BackupJob } from '../cluster/cluster.ts';
import type { BackupJobMembers } from '../plans/plan.ts';
import { maskSecrets } from '../text/mask-secrets.ts';
import { truncate } from '../text/untrusted.ts';

export { longestGapBetweenRuns } from './calendar-event.ts';

/** Commands and monitoring share these rules about which guests a backup job includes. */

/** As in Proxmox, `exclude` counts only in a job for all guests. */
export function backupJobIncludes(
  job: Pick<BackupJob, 'all' | 'exclude' | 'pool' | 'vmids' | 'node'>,
  guest: { readonly vmid: number; readonly node?: string; readonly pool?: string },
): boolean {
  if (job.node && guest.node && job.node !== guest.node) return false;
  if (job.all) return !job.exclude.includes(guest.vmid);
  if (job.pool) return job.pool === guest.pool;
  return job.vmids.includes(guest.vmid);
}

/**
 * Returns the parameters that make guests join or leave a job, or undefined if nothing has to change. A job for all
 * guests gets exclusions, because a list of vmids would turn it into a job for only that list.
 */
export function backupJobMemberParams(
  job: Pick<BackupJob, 'all' | 'exclude' | 'vmids'>,
  { change, vmids }: BackupJobMembers,
): Readonly<Record<string, string>> | undefined {
  const listed = job.all ? job.exclude : job.vmids;
  const shouldBeListed = (change === 'join') !== job.all;
  if (vmids.every((vmid) => listed.includes(vmid) === shouldBeListed)) return undefined;
  const newList = listed.filter((vmid) => !vmids.includes(vmid));
  if (shouldBeListed) newList.push(...vmids);
  const list = newList.sort((a, b) => a - b).join(',');
  if (!job.all) return { vmid: list };
  return list === '' ? { delete: 'exclude' } : { exclude: list };
}

export const HOW_TO_EDIT_JOB = 'in Proxmox, under Datacenter → Backup → Edit';

/** The API makes a UUID, the web interface `backup-` and the beginning of one, and vzdump.cron a digest and a number. */
const GENERATED_JOB_ID = /^(?:backup-)?[0-9a-f]{8}-[0-9a-f]{4}\b|^[0-9a-f]{40}:\d+$/;
const MAX_JOB_NAME_LENGTH = 40;

/** Names a job whose id says nothing to people, by its comment or else by its storage. Other jobs need no name. */
export function nameBackupJob(job: { id: string; comment?: string; storage?: string }): string | undefined {
  if (!GENERATED_JOB_ID.test(job.id)) return undefined;
  return truncate(maskSecrets(job.comment ?? '').trim() || `job to ${job.storage ?? 'local'}`, MAX_JOB_NAME_LENGTH);
}
