import { defineCommand, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { runReplicationStep } from '../../src/core/pve/operations.ts';
import { count, span } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from '../parts/cards.ts';
import { job } from '../parts/options.ts';
import { replicate } from '../parts/privileges.ts';
import { ageOf, findJob, type JobIntent, jobPlan, stateOf } from './parts/jobs.ts';

/** The scheduler looks once a minute; a copy may take as long as it takes, but somebody waits for this one. */
const SCHEDULER = 90;
const LONGEST = 1800;

export const replicationRun = defineCommand({
  name: 'replication run',
  summary: 'Replicate a guest now, without waiting for the schedule',
  examples: ['replication run 103-0', 'replication run job:103'],
  options: { job },
  positional: ['job'],
  action: 'replication.run',
  aliases: ['pvesr schedule-now {job}'],
  privileges: replicate,
  risk: 'routine',
  version: 1,
  async plan({ job }, context: PlanContext<JobIntent>) {
    const known = await findJob(job, context, 'run');
    const { guest } = known;
    const what = `Replication job ${known.job.id} was not run`;
    if (known.job.disabled) {
      fail('conflict', {
        what,
        why: 'It is disabled',
        next: `${context.root}replication enable job:${known.job.id}`,
      });
    }
    const target = (await context.everything.nodes()).find((node) => node.name === known.job.target);
    if (!target?.online) {
      fail('unavailable', { what, why: `Its target ${known.job.target} is offline`, next: 'wait until it is back' });
    }
    const state = await stateOf(known.job, guest, context);
    if (state?.running) {
      fail('conflict', {
        what,
        why: 'It is copying right now',
        next: `see how it ends: ${context.root}replication list`,
      });
    }
    if (/No common base snapshot/.test(state?.error ?? ''))
      fail('conflict', {
        what,
        why: `The copy on ${known.job.target} is of an older guest or state, and it cannot go on from there`,
        next: `${context.root}replication renew job:${known.job.id} deletes that copy and copies everything`,
      });
    const seconds = Math.min(LONGEST, SCHEDULER + Math.max(120, Math.ceil(5 * (state?.duration ?? 0))));
    return jobPlan('Run', known, context, {
      step: runReplicationStep(known.job.id, guest.node, known.job.target, seconds),
      risks: [],
      observations: [
        { label: 'Last copy', value: ageOf(state, context) },
        ...(state?.duration ? [{ label: 'Took', value: span(state.duration) }] : []),
        ...(state?.failCount
          ? [{ label: 'Failed', value: [count(state.failCount, 'time'), ...reasonOf(state.error)].join(': ') }]
          : []),
      ],
    });
  },
  preview: (plan) => previewCard(plan, [`Starts within a minute. ${plan.intent.target} then has the current data.`]),
  result: (plan, run) =>
    resultCard(`Replication job ${plan.intent.job} has run`, run, [
      `${plan.intent.target} now has the data from after this request.`,
    ]),
});

/** Most errors only repeat the long command that failed; its alert says why. */
const reasonOf = (error = 'no reason given'): readonly string[] => (error.startsWith('command ') ? [] : [error]);
