import type { Card } from '../../src/core/card.ts';
import type { GuestType } from '../../src/core/cluster.ts';
import { type ChangeCommand, defineCommand, type Option } from '../../src/core/command.ts';
import type { Plan } from '../../src/core/plan.ts';
import type { RunRecord } from '../../src/core/request.ts';
import { previewCard, resultCard } from './cards.ts';
import { ct, optional, seen, target, vm } from './options.ts';
import { power, replicateIfReplicated } from './privileges.ts';
import { planRecovery, type RecoverIntent } from './recovery/plan.ts';

/** Starting a guest of a node that is off on another one; containers and VMs differ in names only. */

type RecoverOptions = {
  readonly vmid: Option<string>;
  readonly seen: Option<string | undefined>;
  readonly target: Option<string | undefined>;
};

export function recoverCommand(type: GuestType): ChangeCommand<RecoverOptions, RecoverIntent> {
  const [noun, example] = type === 'lxc' ? (['ct', '104'] as const) : (['vm', '200'] as const);
  return defineCommand<RecoverOptions, RecoverIntent>({
    name: `${noun} recover`,
    summary: `Start a ${type === 'lxc' ? 'container' : 'VM'} on another node, from its replica, while its own node is off`,
    examples: [`${noun} recover ${example} ${seen.example ?? ''}`, `${noun} recover ${example}`],
    options: {
      vmid: type === 'lxc' ? ct : vm,
      seen: optional(seen),
      target: optional({ ...target, summary: 'Node to start it on; default: the one with the newest copy' }),
    },
    positional: ['vmid'],
    action: `${noun}.recover`,
    privileges: [...power, ...replicateIfReplicated],
    risk: 'disruptive',
    version: 1,
    plan: (wanted, context) => planRecovery(type, wanted, context),
    preview,
    result: (plan, run) => result(type, plan, run),
  });
}

const many = (jobs: readonly string[]): string => (jobs.length === 1 ? 'stays' : 'stay');

function preview(plan: Plan<RecoverIntent>): Card {
  const { from, to, lock, replication: jobs } = plan.intent;
  return previewCard(plan, [
    `${from} must be OFF: if it still runs, the guest runs twice and its data is damaged.`,
    ...(lock === null
      ? []
      : [`It is not started: a backup held it when ${from} failed, and only somebody on ${to} can unlock it.`]),
    ...(jobs.length > 0
      ? [
          `Replication ${jobs.join(', ')} ${many(jobs)} disabled until somebody enables ${jobs.length === 1 ? 'it' : 'them'}, so that ${from} keeps its newer data.`,
        ]
      : []),
  ]);
}

function result(type: GuestType, plan: Plan<RecoverIntent>, run: RunRecord): Card {
  const { from, to, lock, replication: jobs } = plan.intent;
  const { id, name } = plan.target;
  const label = `${type === 'lxc' ? 'CT' : 'VM'} ${id} ${name}`.trim();
  const locked = lock !== null;
  const unlock = `on ${to}: ${type === 'lxc' ? 'pct' : 'qm'} unlock ${id}, then {root}${type === 'lxc' ? 'ct' : 'vm'} start vmid:${id}`;
  const missing = plan.risks.filter(({ code }) => code === 'older-copy').map(({ says }) => says);
  return resultCard(locked ? `NOT started yet: ${label} belongs to ${to} now` : `${label} runs on ${to}`, run, [
    ...missing,
    ...(jobs.length > 0 ? [`Replication ${jobs.join(', ')} ${many(jobs)} disabled, so that ${from} keeps it.`] : []),
    ...(locked ? [`Next: ${unlock}`] : []),
    ...(!locked && jobs.length > 0
      ? [`Next: when ${from} is back, copy what you need from there, then {root}replication enable job:${jobs[0]!}`]
      : []),
  ]);
}
