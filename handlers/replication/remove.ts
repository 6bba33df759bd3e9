import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { forceRemovalStep, REMOVE_REPLICATION, removeReplicationStep } from '../../src/core/operations/replication.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { replicationJobOption } from '../options/index.ts';
import {
  describeLastSync,
  type ReplicationJobIntent,
  readStateOfJob,
  replicationJobPlan,
  requireReplicationJob,
} from './jobs/existing-job.ts';
import { describeReplicaLeft, planCheckedRemoval, replicaLeftBy } from './jobs/removal.ts';
import { assertReplicaSourceOnline, replicaDeletionDangers } from './safeguards/delete-replica.ts';

const isForced = ({ steps }: Pick<Plan, 'steps'>) =>
  steps.some(({ probe }) => probe.kind === 'replication-gone' && probe.isForced);

export const replicationRemove = defineCommand({
  name: 'replication remove',
  summary: 'Remove a replication job and delete its copy on the target node',
  examples: ['replication remove 103-0'],
  options: { job: replicationJobOption },
  positional: ['job'],
  action: 'replication.remove',
  byHand: REMOVE_REPLICATION.byHand,
  aliases: ['pvesr delete {job}'],
  privileges: REMOVE_REPLICATION.privileges,
  risk: 'disruptive',
  version: 1,
  async plan({ job }, context: PlanContext<ReplicationJobIntent>) {
    const found = await requireReplicationJob(job, context, 'removed', { evenIfTargetLeft: true });
    await assertReplicaSourceOnline(found, context);
    if (found.hasTargetLeft)
      return replicationJobPlan('Remove', found, context, {
        step: forceRemovalStep(found.job.id),
        risks: [],
        observations: [],
      });
    const state = await readStateOfJob(found.job, found.guest, context);
    const { id, target } = found.job;
    const step = await planCheckedRemoval(removeReplicationStep(id), found, context);
    const risks = [...(await replicaDeletionDangers(found, context))];
    const says = `${target} is unreachable. When it returns, Proxmox deletes the copy unchecked, even if it is the last one by then. To be safe, only disable the job for now.`;
    if (!step.observes) risks.unshift({ code: 'deleted-later', says });
    return replicationJobPlan('Remove', found, context, {
      step,
      risks,
      observations: [{ label: 'Last copy', value: describeLastSync(state, context) }],
    });
  },
  preview: (plan) =>
    isForced(plan)
      ? previewCard(plan, [`${plan.intent.target} has left the cluster, so only the job is removed.`])
      : previewCard(plan, [], {
          dangers: [
            { code: 'no-undo', says: `The copy on ${plan.intent.target} will be deleted, if this job has made it.` },
          ],
        }),
  result(plan, run) {
    const { job, target, guest } = plan.intent;
    if (isForced(plan))
      return resultCard(`Replication job ${job} is removed`, run, [
        `Its last snapshot, __replicate_${job}_…, stays on the guest’s disks and takes up space.`,
      ]);
    const left = replicaLeftBy(run);
    const lines = [...describeReplicaLeft(left, target, guest)];
    let title = `Replication job ${job} is ${left.isJobGone ? 'removed' : 'being removed'}`;
    if (left.error) lines.unshift(`Proxmox failed, and keeps trying: ${left.error}`);
    else if (!left.isJobGone) lines.unshift(`Proxmox removes it at its next round in which ${target} is reachable.`);
    if (left.volumes?.stayed.length) title += `, volumes LEFT on ${target}`;
    return {
      ...resultCard(title, run, lines),
      tone: left.isJobGone && left.volumes?.stayed.length === 0 ? 'good' : 'warning',
    };
  },
});
