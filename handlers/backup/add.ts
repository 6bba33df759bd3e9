import { defineCommand, type PlanContext, type PlanPreview } from '../../src/core/commands/command.ts';
import { CREATE_BACKUP_JOB } from '../../src/core/operations/backup-jobs.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { retentionFromProxmox } from '../../src/core/pve/retention.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { countOf } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import {
  backupScheduleOption,
  guestsOption,
  newBackupJobOption,
  optional,
  retentionOption,
  storageOption,
} from '../options/index.ts';
import { serverPruningLines } from './inventory/server-pruning.ts';
import type { CoverIntent } from './job-changes/add-guests.ts';
import { planNewBackupJob } from './job-changes/new-job.ts';

export const backupAdd = defineCommand({
  name: 'backup add',
  summary: 'Create a backup job; by default each night, for all guests that have none',
  examples: ['backup add', 'backup add weekly schedule:"sat 03:00" vmid:110,115 storage:backups keep:"4 weekly"'],
  options: {
    job: optional(newBackupJobOption, 'Name of the new job; default: backup'),
    schedule: optional(backupScheduleOption, 'When it runs: 02:30, sat 03:00, every 6 hours; default: daily at 00:30'),
    storage: optional(
      { ...storageOption, example: 'storage:backups' },
      'Where the backups go; default: the only shared storage for backups',
    ),
    keep: optional(
      retentionOption,
      'How many of each guest; default: as their other job or the storage, or else 7 daily, 4 weekly',
    ),
    vmid: optional(guestsOption, 'Numbers or names, with commas; default: all guests without a backup job'),
  },
  positional: ['job'],
  action: 'backup.add',
  byHand: CREATE_BACKUP_JOB.byHand,
  risk: 'disruptive',
  needsSsh: { verbs: ['backup.add'], unless: 'Sys.Modify' },
  version: 1,
  plan: (wanted, context: PlanContext<CoverIntent>) => planNewBackupJob(wanted, context),
  preview: (plan) =>
    previewCard(
      plan,
      [
        `The job will run ${plan.intent.schedule} and write to ${plan.intent.storage}. Retention for each guest: ${plan.intent.keep}.`,
      ],
      { states: statedSettings(plan) },
    ),
  result({ intent: { job, guests, schedule, storage, keep }, observations }, run) {
    return resultCard(`Backup job ${job} created for ${countOf(guests.length, 'guest')}`, run, [
      `The job runs ${schedule}, writes to ${storage}, and keeps ${keep} of each guest. No backup is made before its next run.`,
      ...serverPruningLines(observations),
      cardText`To add guests that are created in Proxmox later, use ${commandText('backup cover')}`,
    ]);
  },
});

/** The intent is worded for people, so the values are those of the step. */
function statedSettings({ intent, steps: [step] }: Plan<CoverIntent>): PlanPreview['states'] {
  if (step?.probe.kind !== 'backup-job-made') return undefined;
  const { keep, schedule, storage, vmids } = step.probe;
  const names = intent.guests.map((guest) => guest.replace(/^\d+ /, ''));
  return { schedule, storage, keep: retentionFromProxmox(keep), vmid: [vmids.join(), names.join()] };
}
