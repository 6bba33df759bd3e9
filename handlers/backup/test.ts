import { BACKUP_CHECK_SCRIPT, failedUnitsIn, wereUnitsListed } from '../../src/core/backups/backup-test-script.ts';
import { MIB } from '../../src/core/basics/byte-units.ts';
import { MINUTE, toMs, toSeconds } from '../../src/core/basics/time-units.ts';
import type { Card, Fact } from '../../src/core/chat/card.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext, type PlanPreview } from '../../src/core/commands/command.ts';
import { fail } from '../../src/core/failure.ts';
import { findPrivilegedRefusal } from '../../src/core/node-program/privileged-containers.ts';
import { destroyStep } from '../../src/core/operations/guest/destroy.ts';
import { POWER_GUEST, startStep, stopStep } from '../../src/core/operations/guest/power.ts';
import { RESTORE_GUEST } from '../../src/core/operations/guest/restore.ts';
import { nodeProgramStep } from '../../src/core/operations/node-verb.ts';
import { type NodeCall, type Plan, type PlannedStep, RUN_MARKER } from '../../src/core/plans/plan.ts';
import type { RunRecord } from '../../src/core/plans/request.ts';
import { describeMissingSystemDisk } from '../../src/core/pve/copied-disks.ts';
import { type GuestRef, guestLabel } from '../../src/core/pve/guest-label.ts';
import { cardTextAsString } from '../../src/core/text/card-text.ts';
import { formatAge, formatDayNear } from '../../src/core/text/format.ts';
import { nodeCall } from '../../src/core/verbs/call.ts';
import { dangersOf, guestTarget, previewCard, resultCard } from '../cards/change-cards.ts';
import { missingFromCopyLines, rawLinesBlock, restoredGuestType } from '../guest/restore/copy-cards.ts';
import { type StepOrReason, whyNodeWouldRefuse } from '../guest/restore/detach.ts';
import type { CopyIntent } from '../guest/restore/intent.ts';
import { INIT_LINES_NEED_ROOT, lackingDisks, summarizeRawLineKeys } from '../guest/restore/left-out.ts';
import {
  copyGuardsAndLocks,
  doubtfulBackupDangers,
  type ResolvedCopy,
  resolveRestoredCopy,
  restoreCopySteps,
  restoredCopyFacts,
  restoredCopyIntent,
} from '../guest/restore/plan-copy.ts';
import { backupOption as from, guestOption, optional } from '../options/index.ts';
import { type PortComparison, planPortComparison } from './restore-test/ports-step.ts';

type TestIntent = CopyIntent & {
  /** When the backup was made, in words. */
  readonly made: string;
  readonly services: boolean;
  /** Whether the bot can reach the node of the copy at all. */
  readonly hasSsh?: boolean;
  /** The open ports of the original, on which the copy must listen too. */
  readonly ports?: readonly number[];
};

export const backupTest = defineCommand({
  name: 'backup test',
  summary: 'Prove that a backup can be restored: start a copy without network, check it, remove it',
  examples: ['backup test 103', 'backup test vmid:103 from:yesterday'],
  options: { vmid: guestOption, from: optional(from) },
  positional: ['vmid', 'from'],
  action: 'backup.test',
  privileges: [...RESTORE_GUEST.privileges, ...POWER_GUEST.privileges],
  risk: 'routine',
  version: 1,
  plan: async ({ vmid, from }, context: PlanContext<TestIntent>) =>
    plan(await context.reader.findGuest(vmid), from, context),
  preview: (plan) => preview(plan),
  result: (plan, run) => result(plan, run),
});

async function plan(
  guest: Guest,
  from: string | undefined,
  context: PlanContext<TestIntent>,
): Promise<PlanBody<TestIntent>> {
  const label = guestLabel(guest);
  const wanted = { vmid: String(guest.vmid), from, start: true, brief: true };
  const what = `The backup of ${label} was not tested`;
  const chosen = await resolveRestoredCopy(guest, wanted, context, what);
  const { archived, backup, copy, detail, room } = chosen;
  // The copy would pass, since a VM also runs when it finds nothing to boot.
  const { missingDisk } = lackingDisks(archived);
  const next = 'in Proxmox, make sure that Backup is ticked for that disk, then make a new backup';
  if (missingDisk) fail('conflict', { what, why: describeMissingSystemDisk('backup', missingDisk), next });
  // Proxmox says how full the disks are only for running containers. A test must not fill the storage of others.
  const full = detail?.disk ? undefined : room.risks[0];
  if (full) fail('conflict', { what, why: full.says.replace(/\.$/, ''), next: 'free space there, then ask again' });
  assertNoJobStartsMeanwhile(chosen, context, what);
  const services = await serviceCheckStep(chosen, guest, context);
  const isNewest = from === undefined || from === 'latest';
  const facts: Fact[] = [];
  const checks: PlannedStep[] = [];
  let compared: PortComparison = { ports: [], steps: [] };
  if ('step' in services) {
    compared = await planPortComparison(guest, copy, isNewest, context);
    checks.push(services.step, ...compared.steps);
  } else {
    facts.push({ label: 'Services not checked', value: services.why });
  }
  if (compared.why) facts.push({ label: 'Ports not compared', value: compared.why });
  return {
    refusal: what,
    target: guestTarget(guest, { identity: detail?.mac ?? archived.mac ?? '' }),
    title: `Test the backup of ${label} on ${copy.node}`,
    intent: {
      ...restoredCopyIntent(label, chosen),
      made: formatDayNear(toMs(backup.at), context.clock.now(), context.zone),
      services: 'step' in services,
      hasSsh: context.nodes.has(copy.node),
      ports: [...compared.ports],
    },
    observations: [...restoredCopyFacts(chosen, context), ...facts],
    risks: [...room.risks, ...doubtfulBackupDangers(backup)],
    steps: [
      ...restoreCopySteps(guest, chosen, context),
      ...(chosen.start ? runSteps(copy, checks) : []),
      { ...destroyStep(copy, RUN_MARKER), says: `Removing the copy ${copy.vmid} again`, byHand: [], own: true },
    ],
    ...copyGuardsAndLocks(chosen, context.reader.name),
  };
}

const runSteps = (copy: ResolvedCopy['copy'], checks: readonly PlannedStep[]): readonly PlannedStep[] => [
  startStep(copy, { undo: true, seconds: 180 }),
  ...checks,
  { ...stopStep(copy), own: true },
];

/** A test takes at least this long, besides unpacking. */
const SHORTEST_TEST = 15 * MINUTE;
const UNPACKED_BYTES_PER_SECOND = 50 * MIB;

/** A job that begins while the copy is there would back it up, and lock it meanwhile. */
function assertNoJobStartsMeanwhile({ backup, jobs }: ResolvedCopy, { clock }: PlanContext, what: string): void {
  const now = toSeconds(clock.now());
  const endsAt = now + SHORTEST_TEST + backup.size / UNPACKED_BYTES_PER_SECOND;
  for (const { id, nextRun } of jobs) {
    if (nextRun !== undefined && nextRun > now && nextRun < endsAt)
      fail('conflict', {
        what,
        why: `Backup job ${id} begins in ${formatAge(nextRun - now)} and would back up the copy as well`,
        next: 'ask again when that job has ended',
      });
  }
}

const IN_A_VM = 'the bot cannot look into a VM';

/** Returns the step that checks the services in a container, or why its node cannot do that. */
async function serviceCheckStep(
  { copy, archived, start }: ResolvedCopy,
  original: GuestRef,
  context: PlanContext,
): Promise<StepOrReason> {
  const { node, type, vmid } = copy;
  if (type === 'qemu') return { why: IN_A_VM };
  if (!start) return { why: 'the copy is not started' };
  const args = { vmid, run: '{run}', script: BACKUP_CHECK_SCRIPT, minutes: 10 };
  const call: NodeCall = {
    ...nodeCall({ cluster: context.reader.name, node }, 'ct.script', args),
    // Stored plans have this limit in their fingerprint.
    seconds: 740,
    original: { node: original.node, vmid: original.vmid },
  };
  const why = await whyNodeWouldRefuse(call, context);
  if (why !== undefined) return { why };
  const refusal = archived.setup.unprivileged ? undefined : await findPrivilegedRefusal(context.nodes, copy);
  if (refusal) return { why: `${refusal.why}. To allow them, ${cardTextAsString(refusal.next)}` };
  const step = nodeProgramStep(call, { name: 'check', says: `Checking the services in the copy ${vmid}` });
  return { step: { ...step, goesWith: 'restore' } };
}

function preview(plan: Plan<TestIntent>): PlanPreview {
  const { guest, rawLines, services, start, vmid } = plan.intent;
  const checking = services ? 'checks its services, ' : '';
  const starting = start ? 'starts that copy without network' : 'does not start that copy';
  return {
    ...previewCard(plan, [`${guest} itself is not touched.`], {
      summary: `The bot restores the backup as ${vmid}, ${starting}, ${checking}and removes it again.`,
      dangers: dangersOf('caution', missingFromCopyLines(plan)),
    }),
    ...rawLinesBlock(rawLines),
  };
}

function result(plan: Plan<TestIntent>, run: RunRecord): Card {
  const { backup, guest, made, ports = [], rawLines = [], start } = plan.intent;
  const lines: string[] = [];
  const checked = run.steps.find(({ name }) => name === 'check')?.result;
  const units = failedUnitsIn(checked);
  if (!start) lines.push(`The backup was unpacked. No start was tried: ${INIT_LINES_NEED_ROOT}.`);
  else if (units.length > 0)
    lines.push(
      `The copy started. The only services that failed have also failed in the original: ${units.join(', ')}.`,
    );
  else if (wereUnitsListed(checked)) lines.push('The copy started, and no service or database in it failed.');
  else lines.push(`The copy started. Its services were not checked: ${whyServicesUnchecked(plan)}.`);
  if (ports.length > 0) lines.push(`The copy listens on the same ports as the original: ${ports.join(', ')}.`);
  lines.push(...missingFromCopyLines(plan));
  if (start && rawLines.length > 0)
    lines.push(
      `The copy was tested without ${summarizeRawLineKeys(rawLines)}: only a restore by root brings these back.`,
    );
  lines.push('The copy was removed again.');
  return {
    ...resultCard(`Backup test PASSED${start ? '' : ', no start tried'}: ${guest}, backup of ${made}`, run, lines),
    details: [`Backup ${backup}`],
  };
}

function whyServicesUnchecked(plan: Plan<TestIntent>): string {
  const { hasSsh, node, services } = plan.intent;
  if (services) return 'the bot could not list them, which needs systemd in the container';
  if (restoredGuestType(plan) === 'qemu') return IN_A_VM;
  if (hasSsh === false) return `the bot has no SSH access to ${node}`;
  return `the program on ${node} could not look into it`;
}
