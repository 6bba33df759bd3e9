import type { Card } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import { MARKER, type NodeCall, type Plan } from '../../src/core/plan.ts';
import { nodeStep } from '../../src/core/pve/node-operations.ts';
import { destroyStep, type GuestRef, guestLabel, startStep, stopStep } from '../../src/core/pve/operations.ts';
import type { RunRecord } from '../../src/core/request.ts';
import { dayNear, span } from '../../src/core/text/format.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { backup as from, guest, optional } from '../parts/options.ts';
import { restoreCopy } from '../parts/privileges.ts';
import {
  type Chosen,
  chooseCopy,
  copySteps,
  damaged,
  heldFor,
  intentOf,
  observations,
} from '../parts/restore/beside.ts';
import { lacks, linesBlock, restoredType } from '../parts/restore/cards.ts';
import type { CopyIntent } from '../parts/restore/intent.ts';
import { keysOf } from '../parts/restore/left-out.ts';
import { type Doable, refusalOf } from '../parts/restore/on-node.ts';
import { comparePorts } from './parts/ports.ts';

type TestIntent = CopyIntent & {
  /** When the backup was made, in words. */
  readonly made: string;
  /** Whether the services in the copy are checked. */
  readonly services: boolean;
  /** Whether the bot can reach the node of the copy at all. */
  readonly hasSsh?: boolean;
  /** Those of the original, on which the copy must listen too. */
  readonly ports?: readonly number[];
};

export const backupTest = defineCommand({
  name: 'backup test',
  summary: 'Prove that a backup can be restored: start a copy without network, check it, remove it',
  examples: ['backup test 103', 'backup test vmid:103 from:yesterday'],
  options: { vmid: guest, from: optional(from) },
  positional: ['vmid', 'from'],
  action: 'backup.test',
  privileges: restoreCopy,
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
  const chosen = await chooseCopy(guest, wanted, context, what);
  const { archived, backup, copy, detail, room } = chosen;
  // Proxmox tells only of running containers how much is in their disks. A test must not fill the storage of others.
  const full = detail?.disk ? undefined : room.risks[0];
  if (full) fail('conflict', { what, why: full.says.replace(/\.$/, ''), next: 'free space there, then ask again' });
  notDuringBackups(chosen, context, what);
  const services = await checkStep(copy, context);
  const isNewest = from === undefined || from === 'latest';
  const compared = 'step' in services ? await comparePorts(guest, copy, isNewest, context) : { ports: [], steps: [] };
  return {
    refusal: what,
    target: guestTarget(guest, { identity: detail?.mac ?? archived.mac ?? '' }),
    title: `Test the backup of ${label} on ${copy.node}`,
    intent: {
      ...intentOf(label, chosen),
      made: dayNear(backup.at * 1000, context.clock.now(), context.zone),
      services: 'step' in services,
      hasSsh: context.nodes.has(copy.node),
      ports: [...compared.ports],
    },
    observations: [
      ...observations(chosen, context),
      ...('why' in services ? [{ label: 'Services NOT checked', value: services.why }] : []),
      ...(compared.why ? [{ label: 'Ports NOT compared', value: compared.why }] : []),
    ],
    risks: [...room.risks, ...damaged(backup)],
    steps: [
      ...copySteps(guest, chosen, context),
      startStep(copy, { undo: true, seconds: 180 }),
      ...('step' in services ? [services.step] : []),
      ...compared.steps,
      { ...stopStep(copy), own: true },
      { ...destroyStep(copy, MARKER), says: `Removing the copy ${copy.vmid} again`, byHand: [], own: true },
    ],
    ...heldFor(chosen, context.reader.name),
  };
}

/** A test takes at least so long, seconds; unpacking, so many bytes each second. */
const TEST = 900;
const UNPACKED = 50 * 1024 ** 2;

/** A job that begins while the copy is there would back it up, and lock it meanwhile. */
function notDuringBackups({ backup, jobs }: Chosen, { clock }: PlanContext, what: string): void {
  const now = clock.now() / 1000;
  const ends = now + TEST + backup.size / UNPACKED;
  const next = jobs.find(({ nextRun = 0 }) => nextRun > now && nextRun < ends);
  if (!next) return;
  fail('conflict', {
    what,
    why: `Backup job ${next.id} begins in ${span(next.nextRun! - now)} and would back up the copy as well`,
    next: 'ask again when that job has ended',
  });
}

/** A program of the guest's own: only its people know when their application is well. */
const OWN_CHECK = '/etc/bascule/backup-check';

/**
 * Waits until the system is up. Fails when a service has, when a database does not answer, or when the guest's own check
 * says so. Services that wait for a network must fail in a copy that has none.
 */
const CHECK = `#!/bin/sh
bad=
fails() { bad=1 && printf '%s\\n' "$1" >&2 ; }
answers() { timeout 60 sh -c 'until "$@" > /dev/null 2>&1 ; do sleep 1 ; done' sh "$@" ; }
runs() { command -v "$1" > /dev/null && systemctl is-active --quiet "$2" 2> /dev/null ; }
command -v systemctl > /dev/null && timeout 300 systemctl is-system-running --wait > /dev/null
for unit in $(systemctl list-units --failed --plain --no-legend 2> /dev/null | grep -v -e wait-online -e networking | cut -d ' ' -f 1)
do fails "Service FAILED in the copy: $unit"
done
if runs pg_isready postgresql
then answers pg_isready || fails 'PostgreSQL does NOT answer in the copy'
fi
if runs mysqladmin mariadb || runs mysqladmin mysql
then answers mysqladmin ping || fails 'MySQL or MariaDB does NOT answer in the copy'
fi
if [ -x ${OWN_CHECK} ]
then timeout 120 ${OWN_CHECK} >&2 || fails 'Its own check FAILED in the copy: ${OWN_CHECK}'
fi
[ -z "$bad" ]
`;

const IN_A_VM = 'the bot cannot look into a VM';

/** Looks into a container, where its node lets us; `why` it does not. */
async function checkStep({ node, type, vmid }: GuestRef, context: PlanContext): Promise<Doable> {
  if (type === 'qemu') return { why: IN_A_VM };
  const args = { vmid, run: '{run}', script: CHECK, minutes: 10 };
  const call: NodeCall = {
    cluster: context.reader.name,
    node,
    verb: 'ct.script',
    args,
    seconds: 740,
    asIs: ['script'],
  };
  const why = await refusalOf(call, context);
  if (why !== undefined) return { why };
  const step = nodeStep(call, { name: 'check', says: `Checking the services in the copy ${vmid}` });
  return { step: { ...step, goesWith: 'restore' } };
}

function preview(plan: Plan<TestIntent>): Card {
  const { guest, rawLines, services, vmid } = plan.intent;
  return {
    ...previewCard(plan, [
      `Restores it as ${vmid}, starts that copy without network, ${services ? 'checks its services, ' : ''}and removes it again.`,
      `${guest} itself is not touched.`,
      ...lacks(plan),
    ]),
    ...linesBlock(rawLines),
  };
}

function result(plan: Plan<TestIntent>, run: RunRecord): Card {
  const { backup, guest, made, ports = [], rawLines = [], services } = plan.intent;
  return {
    ...resultCard(`Backup test PASSED: ${guest}, backup of ${made}`, run, [
      services
        ? 'The copy started, and no service or database in it failed.'
        : `The copy started. Its services were NOT checked: ${whyUnchecked(plan)}.`,
      ...(ports.length > 0
        ? [`Its programs listen on the same ports as those of the original: ${ports.join(', ')}.`]
        : []),
      ...lacks(plan),
      ...(rawLines.length > 0
        ? [`It was tested WITHOUT ${keysOf(rawLines)}: only a restore by root brings these back.`]
        : []),
      'The copy was removed again.',
    ]),
    details: [`Backup ${backup}`],
  };
}

function whyUnchecked(plan: Plan<TestIntent>): string {
  const { hasSsh, node } = plan.intent;
  if (restoredType(plan) === 'qemu') return IN_A_VM;
  return hasSsh === false ? `the bot has no SSH access to ${node}` : `the program on ${node} could not look into it`;
}
