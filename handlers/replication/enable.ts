import { defineCommand, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { switchReplicationStep } from '../../src/core/pve/replication-steps.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { job } from '../parts/options.ts';
import { replicate } from '../parts/privileges.ts';
import { ageOf, findJob, type JobIntent, jobPlan, stateOf } from './parts/jobs.ts';

export const replicationEnable = defineCommand({
  name: 'replication enable',
  summary: 'Let a paused replication job run again',
  examples: ['replication enable 103-0'],
  options: { job },
  positional: ['job'],
  action: 'replication.enable',
  aliases: ['pvesr enable {job}'],
  privileges: replicate,
  risk: 'routine',
  version: 1,
  async plan({ job }, context: PlanContext<JobIntent>) {
    const found = await findJob(job, context, 'enabled');
    const what = `Replication job ${found.job.id} was not enabled`;
    if (!found.job.disabled) fail('conflict', { what, why: 'It is enabled already', next: 'nothing to do' });
    const state = await stateOf(found.job, found.guest, context);
    return jobPlan('Enable', found, context, {
      step: switchReplicationStep(found.job.id, false),
      risks: [],
      observations: [
        { label: 'Last copy', value: ageOf(state, context) },
        { label: 'Schedule', value: scheduleText(found.job.schedule) },
      ],
    });
  },
  preview: (plan) =>
    previewCard(plan, [`Its next run overwrites the copy on ${plan.intent.target} with the current data.`]),
  result: (plan, run) => resultCard(`Replication job ${plan.intent.job} is enabled`, run),
});
