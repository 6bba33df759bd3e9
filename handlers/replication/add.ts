import { defineCommand, type PlanContext } from '../../src/core/command.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { guest, optional, schedule, target } from '../parts/options.ts';
import { replicate } from '../parts/privileges.ts';
import { type AddIntent, replicationPlan } from './parts/add-plan.ts';

export const replicationAdd = defineCommand({
  name: 'replication add',
  summary: 'Copy the disks of a guest to another node regularly (ZFS only)',
  examples: ['replication add 103 ovh3', 'replication add vmid:103 target:ovh3 schedule:*/15'],
  options: { vmid: guest, target, schedule: optional(schedule, 'How often; default: as the config says') },
  positional: ['vmid', 'target'],
  action: 'replication.add',
  aliases: [
    'pvesr create-local-job {vmid}-* {target}',
    'pvesr create-local-job {vmid}-* {target} --schedule "{schedule}"',
  ],
  privileges: replicate,
  risk: 'routine',
  version: 1,
  plan: (wanted, context: PlanContext<AddIntent>) => replicationPlan(wanted, context),
  preview: (plan) =>
    previewCard(plan, [
      `Copies it to ${plan.intent.target} ${scheduleText(plan.intent.schedule)} (job ${plan.intent.job}).`,
      'The first run copies everything, later ones only the changes.',
    ]),
  result: (plan, run) =>
    resultCard(`Replication added: ${plan.target.id} ${plan.target.name} to ${plan.intent.target}`, run, [
      `Job ${plan.intent.job} runs ${scheduleText(plan.intent.schedule)}. The first run copies everything.`,
    ]),
});
