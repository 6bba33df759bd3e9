import { defineCommand, type PlanContext } from '../../src/core/commands/command.ts';
import { fail, unlessFailed } from '../../src/core/failure.ts';
import { haServiceFor } from '../../src/core/ha/ha.ts';
import { thenCheckOldCopies } from '../../src/core/operations/old-copies.ts';
import { SWITCH_REPLICATION, switchReplicationStep } from '../../src/core/operations/replication.ts';
import { describeSchedule } from '../../src/core/pve/calendar-event.ts';
import { previewCard } from '../cards/change-cards.ts';
import { replicationJobOption } from '../options/index.ts';
import { type ReplicationJobIntent, replicationJobPlan, requireReplicationJob } from './jobs/existing-job.ts';
import { resultWithOldCopies } from './lost-changes/keep-cards.ts';

type DisableIntent = ReplicationJobIntent & { readonly isOutsideHa?: true };

const moveWarning = ({ isOutsideHa }: DisableIntent): string =>
  `The copy is still overwritten if the guest moves there${isOutsideHa ? '' : ', which HA may do by itself'}.`;

/**
 * This command is routine, and asks nothing that could be slow: once a failed node is back, replication deletes what
 * only that node has within about a minute (Proxmox VE 9.1).
 */
export const replicationDisable = defineCommand({
  name: 'replication disable',
  summary: 'Pause a replication job; after a failover this keeps changes that only the failed node has',
  examples: ['replication disable 103-0'],
  options: { job: replicationJobOption },
  positional: ['job'],
  action: 'replication.disable',
  byHand: SWITCH_REPLICATION.byHand('disable'),
  aliases: ['pvesr disable {job}'],
  privileges: SWITCH_REPLICATION.privileges,
  risk: 'routine',
  version: 1,
  async plan({ job }, context: PlanContext<DisableIntent>) {
    const found = await requireReplicationJob(job, context, 'disabled', { evenIfTargetLeft: true });
    if (found.job.disabled) {
      fail('conflict', {
        what: `Replication job ${found.job.id} was not disabled`,
        why: 'The job is already disabled',
        next: 'nothing to do',
      });
    }
    const plan = replicationJobPlan('Disable', found, context, {
      step: switchReplicationStep(found.job.id, true),
      risks: [],
      observations: [{ label: 'Schedule', value: describeSchedule(found.job.schedule) }],
    });
    // Before a failover, the changes to keep are on the guest's own node.
    const away = (await context.everything.nodes()).find(({ name, online }) => name === found.guest.node && !online);
    const services = await unlessFailed(() => context.reader.haServices());
    const isOutsideHa = services !== undefined && !haServiceFor(found.guest, services);
    const intent: DisableIntent = isOutsideHa ? { ...plan.intent, isOutsideHa } : plan.intent;
    return {
      ...plan,
      intent,
      steps: thenCheckOldCopies(plan.steps, [away?.name ?? found.job.target], [found.guest.vmid]),
    };
  },
  preview: (plan) =>
    previewCard(plan, ['A run that has already begun is not stopped.'], {
      dangers: [
        { code: 'caution', says: 'New data is not copied until the job is enabled again.' },
        { code: 'caution', says: moveWarning(plan.intent) },
      ],
    }),
  result: ({ intent: { job } }, run) =>
    resultWithOldCopies(`Replication job ${job} is disabled`, run, { jobs: [job], holds: [] }),
});
