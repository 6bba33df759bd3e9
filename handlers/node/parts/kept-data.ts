import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { readHoldings } from '../../parts/failover.ts';

/**
 * When the maintenance of a node ends, HA takes home whoever prefers it, and replicates there first, even by a disabled job
 * (Proxmox VE 9.2). If the guest came from there after a failure, somebody keeps with that job what only this node has.
 */
export async function haSparesData(
  node: string,
  drawn: readonly Guest[],
  { everything, reader }: PlanContext,
  what: string,
): Promise<void> {
  const kept = (await everything.replicationJobs()).filter(({ disabled, target }) => disabled && target === node);
  const pairs = kept.flatMap((job) => {
    const guest = drawn.find(({ vmid }) => vmid === job.guest);
    return guest ? [{ guest, job }] : [];
  });
  if (pairs.length === 0) return;
  const { synced } = await readHoldings(
    everything,
    pairs.map(({ guest }) => guest.node),
  );
  const found = pairs.find(({ job }) => !synced.has(job.id));
  if (!found) return;
  const { guest, job } = found;
  const isSeen = (await reader.guests()).some(({ vmid }) => vmid === guest.vmid);
  if (!isSeen)
    fail('conflict', {
      what,
      why: `HA would then move a guest that you may not see to it, and delete what only ${node} has`,
      next: 'ask somebody who sees all guests',
    });
  fail('conflict', {
    what,
    why: `HA would then move ${guest.vmid} ${guest.name} to it, and delete what only ${node} has: ${job.id} has not run from ${guest.node} yet`,
    next: `copy what you need from ${node}, then {root}replication enable job:${job.id}; or keep the guest where it is: {root}ha set vmid:${guest.vmid} failback:no`,
  });
}
