import { defineCommand, type PlanContext } from '../../src/core/command.ts';
import { removeReplicationStep } from '../../src/core/pve/replication-steps.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { job } from '../parts/options.ts';
import { replicate } from '../parts/privileges.ts';
import { isNotAllThereIs, withoutReplica } from './parts/delete-copy.ts';
import { ageOf, findJob, type JobIntent, jobPlan, stateOf } from './parts/jobs.ts';

export const replicationRemove = defineCommand({
  name: 'replication remove',
  summary: 'Remove a replication job and delete its copy on the target node',
  examples: ['replication remove 103-0'],
  options: { job },
  positional: ['job'],
  action: 'replication.remove',
  aliases: ['pvesr delete {job}'],
  privileges: replicate,
  risk: 'disruptive',
  version: 1,
  async plan({ job }, context: PlanContext<JobIntent>) {
    const found = await findJob(job, context, 'removed');
    await isNotAllThereIs(found, context);
    const state = await stateOf(found.job, found.guest, context);
    return jobPlan('Remove', found, context, {
      step: removeReplicationStep(found.job.id),
      risks: await withoutReplica(found, context),
      observations: [{ label: 'Last copy', value: ageOf(state, context) }],
    });
  },
  preview: (plan) => previewCard(plan, [`Deletes the copy on ${plan.intent.target} within a minute.`]),
  result: (plan, run) =>
    resultCard(`Replication job ${plan.intent.job} is being removed`, run, [
      `It and its copy on ${plan.intent.target} are gone within a minute.`,
    ]),
});
