import type { CardText } from '../../src/core/chat/card.ts';
import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { JOIN_BACKUP_JOB } from '../../src/core/operations/backup-jobs.ts';
import type { Plan } from '../../src/core/plans/plan.ts';
import { cardText, commandText } from '../../src/core/text/card-text.ts';
import { countOf } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../cards/change-cards.ts';
import { backupJobOption, guestsOption, optional } from '../options/index.ts';
import { type CoverIntent, planBackupCover } from './job-changes/add-guests.ts';

export const backupCover = defineCommand({
  name: 'backup cover',
  summary: 'Add guests to a backup job; by default all that have none',
  examples: ['backup cover', 'backup cover 110 nightly', 'backup cover vmid:110,115 job:nightly'],
  options: {
    vmid: optional(guestsOption, 'Numbers or names, with commas; default: all guests without a backup job'),
    job: optional(backupJobOption, 'Backup job; default: the largest for all nodes, or else that of the guest’s node'),
  },
  positional: ['vmid', 'job'],
  action: 'backup.cover',
  byHand: JOIN_BACKUP_JOB.byHand,
  risk: 'routine',
  needsSsh: { verbs: ['backup.cover'], unless: 'Sys.Modify' },
  version: 1,
  plan: (wanted, context: PlanContext<CoverIntent>) => planBackupCover(wanted, context),
  preview: (plan) =>
    previewCard(plan, [
      `First backup: ${plan.intent.schedule}, to ${plan.intent.storage}. Retention for each guest: ${plan.intent.keep}.`,
      'The other guests of the job stay in it.',
    ]),
  result(plan, run) {
    const lines: CardText[] = [`The job runs ${plan.intent.schedule}. No backup is made before its next run.`];
    const { vmid } = plan.target;
    if (vmid !== undefined) lines.push(cardText`Next, for a backup now: ${commandText('backup run', { vmid })}`);
    const { job, jobOf } = plan.intent;
    const takes = jobOf ? `jobs ${job} now take` : `job ${job} now takes`;
    return resultCard(`Backup ${takes} ${nameAddedGuests(plan)}`, run, lines);
  },
});

function nameAddedGuests({ intent: { guests } }: Plan<CoverIntent>): string {
  if (guests.length > 3) return countOf(guests.length, 'more guest');
  return guests.join(', ');
}
