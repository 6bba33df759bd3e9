import type { CardText } from '../../../src/core/chat/card.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { freeUnlessNamedLine } from '../../../src/core/operations/guest/set-aside.ts';
import { listReplica, type ReplicaLeft } from '../../../src/core/operations/replica-removal.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { asCode, cardText, commandText } from '../../../src/core/text/card-text.ts';
import { asOptional } from '../../../src/core/waiting/bystanders.ts';
import { blocksReplication, describeMissingSnapshot, readDisksOnNode } from '../../guest/disks-on-node.ts';
import type { FoundReplicationJob } from './existing-job.ts';

/** A job is not its copy: either can stay when the other goes. So `renew` and `remove` look at the disks. */

export async function planCheckedRemoval(
  step: PlannedStep,
  { job: { id, target }, guest, what }: FoundReplicationJob,
  context: PlanContext,
): Promise<PlannedStep> {
  const { everything } = context;
  const blocker = (await readDisksOnNode(guest, context)).missing.find(blocksReplication);
  if (blocker)
    fail('conflict', {
      what,
      why: `${describeMissingSnapshot(blocker, guest.node)}. Proxmox would delete the copy on ${target}, and then fail`,
      next: cardText`delete that snapshot first: ${commandText('snapshot delete', { vmid: guest.vmid, snapshot: blocker.name })}`,
    });
  if (!(await everything.nodes()).some(({ name, online }) => online && name === target)) return step;
  const found = await asOptional(() => listReplica(everything, guest.vmid, target));
  return { ...step, observes: { kind: 'replica-left', id, target, before: found?.there ?? [] } };
}

export const replicaLeftBy = ({ steps }: RunRecord) => (steps[0]?.result ?? {}) as ReplicaLeft;

export function describeReplicaLeft({ volumes }: ReplicaLeft, target: string, vmid: number): readonly CardText[] {
  if (!volumes)
    return [
      cardText`The volumes on ${target} were not checked. To list them there: ${asCode(`zfs list | grep -e -${vmid}-`)}`,
    ];
  const { gone, stayed } = volumes;
  const deleted = gone.length > 0 ? [`Deleted on ${target}: ${gone.join(', ')}.`] : [];
  if (stayed.length === 0) return [...deleted, `No old volume of the guest is left on ${target}.`];
  // The job may have led to the kept disks of a restored guest.
  const lines = stayed.map((volid) => freeUnlessNamedLine(volid, target)).join('; ');
  return [
    ...deleted,
    `Still on ${target}: ${stayed.join(', ')}. Proxmox deletes only what the job has copied.`,
    cardText`Next: if nobody needs that data, run on ${target}: ${asCode(lines)}`,
  ];
}
