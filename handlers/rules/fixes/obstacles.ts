import type { BackupJob, GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { ReadContext } from '../../../src/core/commands/command.ts';
import type { ZfsCopyReport } from '../../../src/core/systems/zfs-copies.ts';
import { allInSlices } from '../../../src/core/waiting/slices.ts';
import { jobsOpenTo, whyNoJobFor } from '../../backup/job-changes/add-guests.ts';
import { tokenMayChangeJob } from '../../backup/job-changes/steps.ts';
import { defaultReplicationTarget, whyNoDefaultTarget } from '../../ct/create/replication.ts';
import { whyCannotReplicate } from '../../replication/jobs/obstacle.ts';
import type { Breach, CheckedGuest } from '../breaches/of-guest.ts';

export type RulesContext = Pick<ReadContext, 'reader' | 'nodes' | 'defaults' | 'clock' | 'zone'> & {
  readonly copies?: ZfsCopyReport;
};

/** Notes on each breach why `rules fix` would be refused for it, so that no button leads only to a refusal. */
export async function withFixObstacles(
  checked: readonly CheckedGuest[],
  jobs: readonly BackupJob[] | undefined,
  context: RulesContext,
): Promise<readonly CheckedGuest[]> {
  const obstacleTo = async ({ rule, fixable }: Breach, guest: GuestDetail) => {
    if (!fixable) return undefined;
    if (rule === 'backup') return obstacleToBackup(guest, jobs ?? [], context);
    if (rule !== 'replication') return undefined;
    const target = defaultReplicationTarget(context.defaults, guest.node, await context.reader.nodes());
    if (target === undefined) return whyNoDefaultTarget(context.defaults, guest.node);
    return whyCannotReplicate(guest, target, context.reader);
  };
  return allInSlices(checked, async (result) => {
    const breaches = result.breaches.map(async (breach) => {
      const obstacle = await obstacleTo(breach, result.guest);
      return obstacle === undefined ? breach : { ...breach, obstacle };
    });
    return { ...result, breaches: await Promise.all(breaches) };
  });
}

async function obstacleToBackup(
  guest: GuestDetail,
  jobs: readonly BackupJob[],
  { nodes, reader }: RulesContext,
): Promise<string | undefined> {
  const [job] = jobsOpenTo(guest, jobs);
  if (!job) return whyNoJobFor([guest]);
  const hasAccess = (await reader.nodes()).some(({ name, online }) => online && nodes.has(name));
  if (hasAccess || (await tokenMayChangeJob({ everything: reader }, job))) return undefined;
  return 'The bot may not change a backup job: add the guest in Proxmox, Datacenter → Backup';
}
