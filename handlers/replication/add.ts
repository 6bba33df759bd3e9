import type { Card } from '../../src/core/chat/card.ts';
import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { ADD_REPLICATION } from '../../src/core/operations/replication.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { describeSchedule } from '../../src/core/pve/calendar-event.ts';
import { maskSecrets } from '../../src/core/text/mask-secrets.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { guestOption, jobCommentOption, optional, rateOption, scheduleOption, targetOption } from '../options/index.ts';
import { missingDiskLines } from './jobs/existing-job.ts';
import { haGapLines } from './jobs/ha-gap.ts';
import { type NewReplicationIntent, planReplicationJob } from './jobs/plan-add.ts';

/** `jobs/plan-add.ts` plans the new or changed job, and `jobs/obstacle.ts` checks its target and storages. */
export const replicationAdd = defineCommand({
  name: 'replication add',
  summary: 'Copy the disks of a guest to another node regularly (ZFS only), or change the schedule or rate',
  examples: ['replication add 103 ovh3', 'replication add vmid:103 target:ovh3 schedule:*/15'],
  options: {
    vmid: guestOption,
    target: { ...targetOption, alsoNamed: 'node' },
    schedule: optional(scheduleOption, 'How often; default: as the config says, or as the job has it'),
    rate: optional(rateOption),
    comment: optional(jobCommentOption),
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
  plan: (wanted, context: PlanContext<NewReplicationIntent>) => planReplicationJob(wanted, context),
  preview: (plan) =>
    plan.intent.before
      ? previewCard(plan, changeLines(plan.intent.before, plan.intent), {
          summary: `Job ${plan.intent.job} will be set to run ${describeRuns(plan.intent)}.`,
          states: statedRuns(plan.intent),
        })
      : previewCard(plan, [...missingDiskLines(plan.intent), ...haGapLines(plan.intent.haGap).slice(0, 1)], {
          summary: `${plan.intent.missingDisk ? 'Only some of the' : 'The'} guest’s disks will be copied to ${plan.intent.target} ${describeRuns(plan.intent)} (job ${plan.intent.job}).`,
          details: ['The first run copies everything, later ones only the changes.'],
          states: statedRuns(plan.intent),
        }),
  result: (plan, run) =>
    plan.intent.before
      ? resultCard(`Replication changed: ${plan.target.id} ${plan.target.name} to ${plan.intent.target}`, run, [
          `Job ${plan.intent.job} is set to run ${describeRuns(plan.intent)}.`,
          ...changeLines(plan.intent.before, plan.intent),
        ])
      : addedCard(plan, run),
});

function addedCard({ target, intent }: Plan<NewReplicationIntent>, run: Parameters<typeof resultCard>[1]): Card {
  const title = `Replication added: ${target.id} ${target.name} to ${intent.target}, first copy follows`;
  const card = resultCard(title, run, [
    `Its job runs ${describeRuns(intent)}.`,
    ...missingDiskLines(intent),
    ...haGapLines(intent.haGap),
  ]);
  return intent.missingDisk || intent.haGap ? { ...card, tone: 'warning' } : card;
}

function changeLines(before: NonNullable<NewReplicationIntent['before']>, after: NewReplicationIntent): string[] {
  const lines = describeRuns(before) === describeRuns(after) ? [] : [`Before: ${describeRuns(before)}.`];
  if (after.comment !== undefined) lines.push(`Comment: ${maskSecrets(after.comment) || 'none'}`);
  return before.disabled ? [...lines, 'The job stays disabled.'] : lines;
}

const statedRuns = ({ schedule, rate }: NewReplicationIntent) => ({ schedule, rate });

function describeRuns({ schedule, rate }: Pick<NewReplicationIntent, 'schedule' | 'rate'>): string {
  const when = describeSchedule(schedule);
  if (rate === 0) return `${when}, with no rate limit`;
  return rate === undefined ? when : `${when}, at up to ${rate} MB/s`;
}
