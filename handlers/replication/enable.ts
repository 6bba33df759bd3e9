import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { SWITCH_REPLICATION, switchReplicationStep } from '../../src/core/operations/replication.ts';
import { describeSchedule } from '../../src/core/pve/calendar-event.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { replicationJobsOption } from '../options/index.ts';
import {
  describeLastSync,
  type ReplicationJobIntent,
  readStateOfJob,
  replicationJobPlan,
  requireReplicationJob,
} from './jobs/existing-job.ts';

/** Where enabling the job deletes lost changes, ../checks/newer-data.ts has a colleague approve it. */
export const replicationEnable = defineCommand({
  name: 'replication enable',
  summary: 'Let a paused replication job run again',
  examples: ['replication enable 103-0', 'replication enable 103-0,104-0'],
  options: { job: replicationJobsOption },
  positional: ['job'],
  action: 'replication.enable',
  byHand: SWITCH_REPLICATION.byHand('enable'),
  aliases: ['pvesr enable {job}'],
  privileges: SWITCH_REPLICATION.privileges,
  risk: 'routine',
  version: 1,
  async splitByGuest({ job: wanted }, context) {
    if (!wanted.includes(',') && !context.previous?.members) return [];
    const found = await Promise.all(wanted.split(',').map((one) => requireReplicationJob(one, context, 'enabled')));
    const why = 'A request takes one job for each guest';
    if (new Set(found.map(({ guest }) => guest.vmid)).size < found.length)
      fail('bad-input', { what: 'No job was enabled', why, next: 'ask for the other job separately' });
    return found.map(({ guest, job }) => ({ guest, values: { job: job.id } }));
  },
  async plan({ job }, context: PlanContext<ReplicationJobIntent>) {
    const found = await requireReplicationJob(job, context, 'enabled');
    const what = `Replication job ${found.job.id} was not enabled`;
    if (!found.job.disabled)
      fail('conflict', { what, why: 'The job is already enabled', next: 'nothing to do', needless: true });
    const state = await readStateOfJob(found.job, found.guest, context);
    return replicationJobPlan('Enable', found, context, {
      step: switchReplicationStep(found.job.id, false),
      risks: [],
      observations: [
        { label: 'Last copy', value: describeLastSync(state, context) },
        { label: 'Schedule', value: describeSchedule(found.job.schedule) },
      ],
    });
  },
  preview: (plan) =>
    previewCard(plan, [], {
      dangers: [
        {
          code: 'caution',
          says: `The job’s next run overwrites the copy on ${plan.intent.target} with the current data.`,
        },
      ],
    }),
  result: (plan, run) => resultCard(`Replication job ${plan.intent.job} is enabled`, run),
});
