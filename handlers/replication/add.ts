import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { ADD_REPLICATION } from '../../src/core/operations/replication.ts';
import { describeSchedule } from '../../src/core/pve/calendar-event.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { guestOption, optional, rateOption, scheduleOption, targetOption } from '../options/index.ts';
import { type NewReplicationIntent, planNewReplicationJob } from './jobs/plan-new-job.ts';

export const replicationAdd = defineCommand({
  name: 'replication add',
  summary: 'Copy the disks of a guest to another node regularly (ZFS only)',
  examples: ['replication add 103 ovh3', 'replication add vmid:103 target:ovh3 schedule:*/15'],
  options: {
    vmid: guestOption,
    target: targetOption,
    schedule: optional(scheduleOption, 'How often; default: as the config says'),
    rate: optional(rateOption),
  },
  positional: ['vmid', 'target'],
  action: 'replication.add',
  byHand: ADD_REPLICATION.byHand,
  aliases: [
    'pvesr create-local-job {vmid}-* {target}',
    'pvesr create-local-job {vmid}-* {target} --schedule "{schedule}"',
  ],
  privileges: ADD_REPLICATION.privileges,
  risk: 'routine',
  severalGuests: true,
  version: 1,
  plan: (wanted, context: PlanContext<NewReplicationIntent>) => planNewReplicationJob(wanted, context),
  preview: (plan) =>
    previewCard(plan, [], {
      summary: `The guest’s disks will be copied to ${plan.intent.target} ${describeRuns(plan.intent)} (job ${plan.intent.job}).`,
      details: ['The first run copies everything, later ones only the changes.'],
    }),
  result: (plan, run) =>
    resultCard(
      `Replication added: ${plan.target.id} ${plan.target.name} to ${plan.intent.target}, first copy follows`,
      run,
      [`Job ${plan.intent.job} runs ${describeRuns(plan.intent)}. The first run copies everything.`],
    ),
});

function describeRuns({ schedule, rate }: NewReplicationIntent): string {
  const when = describeSchedule(schedule);
  return rate === undefined ? when : `${when}, at up to ${rate} MB/s`;
}
