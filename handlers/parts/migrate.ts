import type { Card } from '../../src/core/card.ts';
import type { GuestType } from '../../src/core/cluster.ts';
import { type ChangeCommand, defineCommand, type Option } from '../../src/core/command.ts';
import type { Plan } from '../../src/core/plan.ts';
import { migrationResult } from '../../src/core/pve/migration.ts';
import type { RunRecord, StepRecord } from '../../src/core/request.ts';
import { duration } from '../../src/core/text/format.ts';
import { previewCard, resultCard } from './cards.ts';
import { type MoveIntent, planMigration } from './migration/plan.ts';
import { ct, optional, target, vm } from './options.ts';
import { onGuests } from './privileges.ts';

/** Moving containers and VMs, which differ in what happens to them meanwhile. */

type MoveOptions = { readonly vmid: Option<string>; readonly target: Option<string | undefined> };

export function migrateCommand(type: GuestType): ChangeCommand<MoveOptions, MoveIntent> {
  const [noun, tool, example] = type === 'lxc' ? (['ct', 'pct', '102'] as const) : (['vm', 'qm', '200'] as const);
  const online = type === 'lxc' ? '--restart' : '--online';
  return defineCommand<MoveOptions, MoveIntent>({
    name: `${noun} migrate`,
    summary:
      type === 'lxc'
        ? 'Move a container to another node; if it runs, it is down meanwhile'
        : 'Move a VM to another node; if it runs, it goes on running',
    examples: [`${noun} migrate ${example} ovh2`, `${noun} migrate ${example}`],
    options: {
      vmid: type === 'lxc' ? ct : vm,
      target: optional({ ...target, summary: 'Node to move it to; default: the best one' }),
    },
    positional: ['vmid', 'target'],
    action: `${noun}.migrate`,
    aliases: [
      `${tool} migrate {vmid} {target}`,
      `${tool} migrate {vmid} {target} ${online}`,
      `${tool} migrate {vmid} {target} ${online} 1`,
      ...(type === 'qemu'
        ? ['--online --with-local-disks', '--online 1 --with-local-disks 1'].map(
            (how) => `qm migrate {vmid} {target} ${how}`,
          )
        : []),
      ...['migrate', 'relocate', 'crm-command migrate', 'crm-command relocate'].map(
        (verb) => `ha-manager ${verb} ${noun}:{vmid} {target}`,
      ),
    ],
    privileges: [onGuests('VM.Migrate')],
    risk: 'disruptive',
    version: 1,
    plan: (wanted, context) => planMigration(type, wanted, context),
    preview,
    result: (plan, run) => result(type, plan, run),
  });
}

function preview(plan: Plan<MoveIntent>): Card {
  const [meanwhile, ...facts] = plan.observations;
  return previewCard(plan, meanwhile ? [meanwhile.value] : [], facts);
}

function result(type: GuestType, plan: Plan<MoveIntent>, run: RunRecord): Card {
  const { from, to, replica, paused } = plan.intent;
  const running = plan.intent.running && !migrationResult(run.steps[0]?.result).stopped;
  const copying = paused ? 'stays disabled' : `now copies from ${to} to ${from}`;
  const what = `${plan.target.id} ${plan.target.name}`;
  return resultCard(`Moved: ${what} ${running ? 'runs' : 'is'} on ${to}${running ? '' : ', switched off'}`, run, [
    ...(running ? awayFor(type, run.steps[0]) : []),
    ...(replica === null ? [] : [`Its replication turned round: ${replica} ${copying}.`]),
  ]);
}

/** Measured where the task's log tells it. When HA moves a container, it was away for no longer than the step took. */
function awayFor(type: GuestType, step: StepRecord | undefined): readonly string[] {
  const { away } = migrationResult(step?.result);
  if (type === 'qemu') {
    return [`It went on running${away === undefined ? '' : `, and paused for ${(away * 1000).toFixed(0)} ms`}.`];
  }
  if (away !== undefined) return [`It was down for ${duration(away)}.`];
  const { startedAt, endedAt } = step ?? {};
  if (startedAt === undefined || endedAt === undefined) return [];
  return [`It was down for less than ${duration(Math.ceil((endedAt - startedAt) / 1000))}.`];
}
