import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { readHaService } from '../../guest/ha-and-tags.ts';
import type { FoundReplicationJob } from '../jobs/existing-job.ts';

/** This file says what must hold, and what may be lost, when the replica of a job is deleted. */

/** The guest's node deletes the replica as soon as it can, also if it is unreachable now and comes back later. */
export async function assertReplicaSourceOnline(
  { job, guest }: FoundReplicationJob,
  context: PlanContext,
  what = `Replication job ${job.id} was not removed`,
): Promise<void> {
  const node = (await context.everything.nodes()).find(({ name }) => name === guest.node);
  if (!node?.online)
    fail('unavailable', {
      what,
      why: `${guest.node} ${node ? 'is unreachable' : 'has left the cluster'}, so the copy on ${job.target} may be all that is left of ${guestLabel(guest)}`,
      next: node
        ? `wait until ${guest.node} is back`
        : cardText`recover the guest first. To remove only the job, on a node: ${asCode(`pvesr delete ${job.id} --force 1`)}`,
      nodes: [guest.node],
    });
}

export async function replicaDeletionDangers(
  { job, guest }: FoundReplicationJob,
  context: PlanContext,
): Promise<readonly PlanDanger[]> {
  // HA moves only the configuration and does not check whether the disks are there (Proxmox VE 9.1).
  if (!(await readHaService(context, guest))) return [];
  const says = `HA would still move the guest to ${job.target}, and could not start it there without its disks.`;
  return [{ code: 'ha-managed', says }];
}
