import type { ClusterReader } from '../../core/cluster/cluster.ts';
import { unlessFailed } from '../../core/failure.ts';
import type { Plan } from '../../core/plans/plan.ts';
import { hasPrivilegeOnPath } from '../../core/pve/token-privileges.ts';

/**
 * Proxmox shows a guest's pool only to a token with Pool.Audit on it (VE 9.2, source). So a guest that shows no pool
 * may be in any of those that policies name and our token cannot audit.
 */
export async function withUnseenPools(
  plan: Plan,
  policyPools: readonly string[],
  reader: ClusterReader,
): Promise<Plan> {
  const withoutPool = new Set(
    plan.guests?.filter(({ cluster, pool, isNew }) => cluster === plan.cluster && !pool && !isNew),
  );
  if (policyPools.length === 0 || withoutPool.size === 0) return plan;
  // A silence must be possible while the cluster does not answer. The rules of every pool then hold.
  const read = () => reader.permissions();
  const rights = await ([...withoutPool].every(({ isUnchanged }) => isUnchanged) ? unlessFailed(read) : read());
  const mayBeIn = policyPools.filter((pool) => !rights || !hasPrivilegeOnPath(rights, `/pool/${pool}`, 'Pool.Audit'));
  if (mayBeIn.length === 0) return plan;
  const why = rights ? 'the bot’s token lacks Pool.Audit' : 'the cluster does not answer';
  const value = `${why}, so the rules of ${mayBeIn.join(', ')} hold for every guest`;
  return {
    ...plan,
    guests: plan.guests?.map((guest) => (withoutPool.has(guest) ? { ...guest, mayBeIn } : guest)),
    observations: [...plan.observations, { label: 'Pool unknown', value }],
  };
}
