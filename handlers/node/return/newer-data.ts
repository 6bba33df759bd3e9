import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { readFailoverFacts } from '../../failover/ha-forecast.ts';

/**
 * When the maintenance of a node ends, HA takes home the guests that prefer it, and replicates there first, even by a
 * disabled job (Proxmox VE 9.2). If a guest left that node in a failover, somebody has disabled its job to keep the
 * changes that only this node has.
 */
export async function assertReturnKeepsNewerData(
  node: string,
  returningGuests: readonly Guest[],
  { everything, reader }: PlanContext,
  what: string,
): Promise<void> {
  const jobs = await everything.replicationJobs();
  const disabledJobs = jobs.filter(({ disabled, target }) => disabled && target === node);
  const pairs = disabledJobs.flatMap((job) => {
    const guest = returningGuests.find(({ vmid }) => vmid === job.guest);
    if (!guest) return [];
    return [{ guest, job }];
  });
  if (pairs.length === 0) return;
  const { synced } = await readFailoverFacts(
    everything,
    pairs.map(({ guest }) => guest.node),
  );
  const endangered = pairs.find(({ job }) => !synced.has(job.id));
  if (!endangered) return;
  const { guest, job } = endangered;
  const isVisible = (await reader.guests()).some(({ vmid }) => vmid === guest.vmid);
  if (!isVisible)
    fail('conflict', {
      what,
      why: `HA would then move a guest that you may not see to it, and delete what only ${node} has`,
      next: 'ask somebody who sees all guests',
    });
  fail('conflict', {
    what,
    why: `HA would then move ${guest.vmid} ${guest.name} to it, and delete what only ${node} has: ${job.id} has not run from ${guest.node} yet`,
    next: cardText`copy what you need from ${node}, then ${commandText('replication enable', { job: job.id })}; or keep the guest where it is: ${commandText('ha set', { vmid: guest.vmid, failback: 'no' })}`,
  });
}
