import { defineCommand, type PlanContext } from '../../src/core/command.ts';
import type { Plan } from '../../src/core/plan.ts';
import { count } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { backupJob, guests, optional } from '../parts/options.ts';
import { type CoverIntent, coverPlan } from './parts/cover-plan.ts';

export const backupCover = defineCommand({
  name: 'backup cover',
  summary: 'Add guests to a backup job; by default all that have none',
  examples: ['backup cover', 'backup cover 110 nightly', 'backup cover vmid:110,115 job:nightly'],
  options: {
    vmid: optional(guests, 'Numbers or names, with commas; default: all guests without a backup job'),
    job: optional(backupJob, 'Backup job; default: the one that takes most guests'),
  },
  positional: ['vmid', 'job'],
  action: 'backup.cover',
  risk: 'routine',
  version: 1,
  plan: (wanted, context: PlanContext<CoverIntent>) => coverPlan(wanted, context),
  preview: (plan) =>
    previewCard(plan, [
      `First backup: ${plan.intent.schedule}, to ${plan.intent.storage}. Kept of each: ${plan.intent.keep}.`,
      'The other guests of the job stay in it.',
    ]),
  result: (plan, run) =>
    resultCard(`Backup job ${plan.intent.job} now takes ${namesIn(plan)}`, run, [
      `It runs ${plan.intent.schedule}. Until then there is no new backup.`,
      ...(plan.target.vmid === undefined ? [] : [`Next, for a backup now: {root}backup run vmid:${plan.target.vmid}`]),
    ]),
});

const namesIn = ({ intent: { guests } }: Plan<CoverIntent>): string =>
  guests.length > 3 ? count(guests.length, 'more guest') : guests.join(', ');
