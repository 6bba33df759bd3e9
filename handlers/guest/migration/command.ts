import { toMs, toSeconds } from '../../../src/core/basics/time-units.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import type { GuestType } from '../../../src/core/cluster/cluster.ts';
import {
  type ChangeCommand,
  type CommandOption,
  defineCommand,
  type PlanPreview,
} from '../../../src/core/commands/command.ts';
import { MIGRATE_GUEST } from '../../../src/core/operations/guest/migrate.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import type { RunRecord, StepRecord } from '../../../src/core/plans/request.ts';
import { asMigrationResult } from '../../../src/core/pve/migration-result.ts';
import { GUEST_NOUN, GUEST_TOOL } from '../../../src/core/pve/type-words.ts';
import { formatDuration } from '../../../src/core/text/format.ts';
import { bold } from '../../../src/core/text/parts.ts';
import { dangersOf, previewCard, resultCard } from '../../cards/change-cards.ts';
import { ctOption, optional, targetOption, vmOption } from '../../options/index.ts';
import { readPublishedSites } from '../../proxy/sites/published.ts';
import { type MigrationIntent, planMigration } from './plan.ts';

/** `ct migrate` and `vm migrate` differ only in their downtime (downtime.ts). targets.ts chooses the node. */

type MoveOptions = { readonly vmid: CommandOption<string>; readonly target: CommandOption<string | undefined> };

const BY_TYPE = {
  lxc: {
    vmid: ctOption,
    example: '102',
    summary: 'Move a container to another node; if it runs, it is down meanwhile',
  },
  qemu: { vmid: vmOption, example: '200', summary: 'Move a VM to another node; if it runs, it goes on running' },
} as const;

export function migrateCommand(type: GuestType): ChangeCommand<MoveOptions, MigrationIntent> {
  const noun = GUEST_NOUN[type];
  const { vmid, example, summary } = BY_TYPE[type];
  return defineCommand<MoveOptions, MigrationIntent>({
    name: `${noun} migrate`,
    summary,
    examples: [`${noun} migrate ${example} ovh2`, `${noun} migrate ${example}`],
    options: {
      vmid,
      target: optional({ ...targetOption, summary: 'Node to move it to; default: the best one' }),
    },
    positional: ['vmid', 'target'],
    action: `${noun}.migrate`,
    byHand: MIGRATE_GUEST.byHand(type),
    aliases: aliasesFor(type),
    privileges: MIGRATE_GUEST.privileges,
    risk: 'disruptive',
    severalGuests: true,
    version: 1,
    async plan(wanted, context) {
      const plan = await planMigration(type, wanted, context);
      const { facts: sites } = await readPublishedSites(
        await context.reader.findGuest(wanted.vmid, type),
        context,
        'migrate',
      );
      return { ...plan, observations: [...(plan.observations ?? []), ...sites] };
    },
    preview: (plan) => preview(type, plan),
    result: (plan, run) => result(type, plan, run),
  });
}

function aliasesFor(type: GuestType): readonly string[] {
  const migrate = `${GUEST_TOOL[type]} migrate {vmid} {target}`;
  const online = type === 'lxc' ? '--restart' : '--online';
  const aliases = [migrate, `${migrate} ${online}`, `${migrate} ${online} 1`];
  if (type === 'qemu') {
    aliases.push(`${migrate} --online --with-local-disks`, `${migrate} --online 1 --with-local-disks 1`);
  }
  for (const verb of ['migrate', 'relocate', 'crm-command migrate', 'crm-command relocate']) {
    aliases.push(`ha-manager ${verb} ${GUEST_NOUN[type]}:{vmid} {target}`);
  }
  return aliases;
}

function preview(type: GuestType, plan: Plan<MigrationIntent>): PlanPreview {
  const [downtime, ...facts] = plan.observations;
  const lines = downtime ? [downtime.value] : [];
  const goesDown = type === 'lxc' && plan.intent.running;
  if (!goesDown) return previewCard(plan, lines, { facts });
  return previewCard(plan, [], { dangers: dangersOf('interrupts', lines.map(withOfflineInBold)), facts });
}

/** A plan stores its facts as plain text, so the emphasis is added here. */
const withOfflineInBold = (line: string): CardText =>
  line.split(/(?<= )(offline)(?= )/).map((words, index) => (index % 2 === 1 ? bold(words) : words));

function result(type: GuestType, plan: Plan<MigrationIntent>, run: RunRecord): Card {
  const { from, to, replica, paused } = plan.intent;
  const running = plan.intent.running && !asMigrationResult(run.steps.at(-1)?.result).stopped;
  const label = `${plan.target.id} ${plan.target.name}`;
  const title = running ? `Moved: ${label} runs on ${to}` : `Moved: ${label} is on ${to}, switched off`;
  const lines: string[] = [];
  if (running) lines.push(...downtimeLines(type, run.steps.at(-1)));
  if (replica !== null) {
    const copying = paused ? 'stays disabled' : `now copies from ${to} to ${from}`;
    lines.push(`Replication changed direction: ${replica} ${copying}.`);
  }
  return resultCard(title, run, lines);
}

/** The downtime comes from the task's log. Where HA moves a container, it was at most as long as the step took. */
function downtimeLines(type: GuestType, step: StepRecord | undefined): readonly string[] {
  const { away } = asMigrationResult(step?.result);
  if (type === 'qemu') {
    if (away === undefined) return ['The VM kept running.'];
    return [`The VM kept running, and paused for ${toMs(away).toFixed(0)} ms.`];
  }
  if (away !== undefined) return [`The container was offline for ${formatDuration(away)}.`];
  const { startedAt, endedAt } = step ?? {};
  if (startedAt === undefined || endedAt === undefined) return [];
  return [`The container was offline for less than ${formatDuration(Math.ceil(toSeconds(endedAt - startedAt)))}.`];
}
