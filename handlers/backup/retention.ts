import { createHash } from 'node:crypto';
import type { BackupJob, Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { isNodeCall, type Plan, type PlannedStep } from '../../src/core/plan.ts';
import { covers } from '../../src/core/pve/backup-jobs.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { type Keep, keepParameter, keepText } from '../../src/core/pve/retention.ts';
import { count, date, size } from '../../src/core/text/format.ts';
import { intentText, previewCard, resultCard } from '../parts/cards.ts';
import { backupJob, retention } from '../parts/options.ts';
import { seeBackups } from '../parts/privileges.ts';
import { findBackupJob, jobPath, mayChange, nodeFor } from './parts/job-changes.ts';
import { type Lost, lostBackups } from './parts/lost-backups.ts';

export const backupRetention = defineCommand({
  name: 'backup retention',
  summary: 'Change how many backups of each guest a job keeps; a smaller number deletes backups',
  examples: ['backup retention nightly keep:"7 daily, 4 weekly"', 'backup retention job:nightly keep:keep-last=3'],
  options: { job: backupJob, keep: retention },
  positional: ['job', 'keep'],
  action: 'backup.retention',
  privileges: seeBackups,
  risk: 'destructive',
  version: 1,
  plan: (wanted, context) => plan(wanted, context),
  preview: (plan) =>
    previewCard(plan, [
      Number(plan.intent['deletes']) > 0
        ? 'They are deleted after the next backup of each guest, and cannot be brought back.'
        : 'No backup is deleted by this change.',
      `Now it keeps ${intentText(plan, 'before')} of each guest. Protected backups always stay.`,
    ]),
  result: (plan, run) =>
    resultCard(`Backup job ${intentText(plan, 'job')} now keeps ${intentText(plan, 'after')} of each guest`, run, [
      ...(Number(plan.intent['deletes']) > 0
        ? [
            `${count(Number(plan.intent['deletes']), 'backup')} will be deleted after its next run (${intentText(plan, 'schedule')}).`,
            `If that is a mistake, before then: {root}backup retention job:${intentText(plan, 'job')} keep:${intentText(plan, 'was')}`,
          ]
        : []),
    ]),
});

async function plan(
  { job: wanted, keep }: { readonly job: string; readonly keep: Keep },
  context: PlanContext,
): Promise<PlanBody> {
  const { reader, everything } = context;
  const what = `Backup job ${wanted} was not changed`;
  const job = findBackupJob(await everything.backupJobs(), wanted, what);
  const guests = (await withTemplates(everything)).filter((guest) => covers(job, guest));
  const seen = new Set((await withTemplates(reader)).map(({ vmid }) => vmid));
  if (guests.some(({ vmid }) => !seen.has(vmid)))
    fail('forbidden', { what, why: 'It also takes guests that you may not see', next: 'ask an admin' });
  const before = job.keep ?? (await storageRule(job, context));
  const was = keepParameter(before);
  if (job.keep !== undefined && was === keepParameter(keep))
    fail('conflict', { what, why: `It already keeps ${keepText(keep)} of each guest`, next: 'nothing to do' });
  const lost = await lostBackups(job, guests, { before, after: keep }, context, what);
  const backups = lost.flatMap((each) => each.backups);
  const step = await stepOf(job, keep, context, what);
  return {
    refusal: what,
    target: { kind: 'cluster', id: reader.name, name: reader.name },
    title: `${backups.length > 0 ? `DELETE ${count(backups.length, 'backup')}: keep` : 'Keep'} ${keepText(keep)} in job ${job.id}`,
    intent: {
      job: job.id,
      was,
      before: keepText(before),
      after: keepText(keep),
      schedule: scheduleText(job.schedule),
      deletes: backups.length,
      // Which they are, for the approval to be of these and no others.
      archives: createHash('sha256')
        .update(
          backups
            .map(({ volid }) => volid)
            .sort()
            .join('\n'),
        )
        .digest('hex'),
      through: isNodeCall(step.call) ? step.call.node : null,
    },
    guards: [{ code: `backup-job:${job.id}`, says: `backup job ${job.id} keeps ${keepText(before)}` }],
    observations: lost.map((each) => lostText(each, context)),
    risks:
      backups.length > 0
        ? [{ code: 'deletes-backups', says: `Frees ${size(backups.reduce((sum, each) => sum + each.size, 0))}.` }]
        : [],
    steps: [step],
    reserves: [],
    locks: [`backup-job/${reader.name}/${job.id}`],
  };
}

const withTemplates = async (reader: PlanContext['everything']): Promise<readonly Guest[]> => [
  ...(await reader.guests()),
  ...(await reader.guestTemplates()),
];

async function storageRule({ storage = 'local' }: BackupJob, { everything }: PlanContext): Promise<Keep> {
  const node = (await everything.nodes()).find(({ online }) => online);
  return node ? everything.backupRule(node.name, storage) : 'all';
}

/** Every one with its day and size: somebody may need just that one. */
const lostText = ({ guest, backups }: Lost, { zone }: PlanContext): Plan['observations'][number] => ({
  label: `${guest.vmid} ${guest.name}`,
  value: backups.map((backup) => `${date(backup.at * 1000, zone)} (${size(backup.size)})`).join(', '),
});

async function stepOf(job: BackupJob, keep: Keep, context: PlanContext, what: string): Promise<PlannedStep> {
  const rule = keepParameter(keep);
  const byHand = `pvesh set ${jobPath(job)} --prune-backups ${rule}`;
  const args = { job: job.id, keep: rule, ...(job.keep ? { was: keepParameter(job.keep) } : {}) };
  const call = (await mayChange(context, job))
    ? ({ method: 'PUT', path: jobPath(job), params: { 'prune-backups': rule } } as const)
    : await nodeFor({ verb: 'backup.retention', args }, context, what, byHand);
  const probe = { kind: 'backup-job-keeps', job: job.id, keep: rule } as const;
  return {
    name: 'retention',
    says: `Changing what backup job ${job.id} keeps`,
    call,
    probe,
    repeat: 'refused',
    settle: { probe, seconds: 30 },
    byHand: [byHand],
  };
}
