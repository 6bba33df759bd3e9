import type { Card, Fact } from '../../src/core/card.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { Plan, PlannedStep, Risk } from '../../src/core/plan.ts';
import { migrateStep } from '../../src/core/pve/migration.ts';
import { needsOf } from '../../src/core/pve/node-leaves.ts';
import { recordStep } from '../../src/core/pve/node-operations.ts';
import { shutdownStep } from '../../src/core/pve/operations.ts';
import { DRAINS, drainSchema, readRecords } from '../../src/core/records-kept.ts';
import { count } from '../../src/core/text/format.ts';
import { intentText, previewCard, resultCard } from '../parts/cards.ts';
import { knownNode, online } from '../parts/checks.ts';
import { keepsConnections } from '../parts/migration/plan.ts';
import { besideOthers, meanwhile, paceOf, secondsToMove } from '../parts/migration/time.ts';
import { node, optional, silenceFor, untilTime } from '../parts/options.ts';
import { onGuests } from '../parts/privileges.ts';
import { offer, returnOffer } from './parts/drained.ts';
import { copiesStop, down, type GuestsOn, guestsOn, nodesLock, noneBusy, noneUnclear } from './parts/guests-on.ts';
import { maintenanceStep } from './parts/maintenance.ts';
import { placed } from './parts/placed.ts';
import type { Move, Stuck } from './parts/placement.ts';
import { quietStep, quietTime } from './parts/quiet.ts';

export const nodeDrain = defineCommand({
  name: 'node drain',
  summary: 'Move all running guests off a node, so that it can be rebooted or switched off',
  examples: ['node drain ovh2', 'node drain ovh2 for:4h'],
  options: {
    node,
    for: optional(silenceFor, 'How long it may be unreachable without an alert; default: an alert at once'),
    until: optional(untilTime),
    down: optional(down),
  },
  positional: ['node'],
  action: 'node.drain',
  privileges: [onGuests('VM.Migrate', 'VM.PowerMgmt')],
  risk: 'disruptive',
  version: 1,
  plan: (wanted, context) => plan(wanted, context),
  preview,
  until: 'node return',
  result: (made, run) => {
    const { name } = made.target;
    if (run.over)
      return {
        ...resultCard(`In use again: ${name}, which was emptied before`, run, [
          `Guests may run there: before it goes off, {root}node drain ${name}`,
        ]),
        tone: 'plain',
      };
    return {
      ...resultCard(`Empty, may go off: ${name}`, run, [
        'No guest runs there, and the other nodes can do without it.',
        `Next: {root}node reboot ${name}, or {root}node shutdown ${name}`,
        `Afterwards {root}node return ${name} brings its guests home.`,
      ]),
      facts: whereTo(made),
      offers: [offer('Reboot', 'node reboot', name), offer('Shut down', 'node shutdown', name), returnOffer(name)],
    };
  },
});

interface Wanted {
  readonly node: string;
  readonly for: number | undefined;
  readonly until: string | undefined;
  readonly down: boolean | undefined;
}

async function plan(wanted: Wanted, context: PlanContext): Promise<PlanBody> {
  const { reader, everything } = context;
  const nodes = await reader.nodes();
  const found = knownNode(nodes, wanted.node, `${wanted.node} was not emptied`);
  const { name } = found;
  const what = `${name} was not emptied`;
  const guards = [online(found, nodes, what)];
  const quiet = quietTime(wanted, context, what);
  await noneUnclear(context, what);
  await spared(name, context, what);
  const here = await guestsOn(name, context);
  noneBusy(here, what);
  const { moves, stuck, off, stay } = await placed(name, here, context);
  if (stuck.length > 0) mayShutDown(stuck, here, wanted.down ?? false, what);
  const steps = await leavingSteps(moves, stuck, off, context);
  const isHaUsed = (await everything.haServices()).some(({ requested }) => requested !== 'ignored');
  if (isHaUsed && found.hastate !== 'maintenance') {
    const left = { probe: { kind: 'node-empty', node: name, spare: false }, seconds: 120 + secondsFor(moves) } as const;
    const step = await maintenanceStep(name, true, left, context, what);
    steps.push({ ...step, alone: true, needs: needed(steps, off) });
  }
  steps.push(await lastStep(name, needed(steps, off), context));
  if (quiet) steps.push(quietStep(name, quiet, context));
  const { running, stopped } = here;
  return {
    refusal: what,
    target: { kind: 'node', id: name, name, node: name },
    title: `Empty node ${name}`,
    intent: {
      node: name,
      moves: [...moves, ...off].map(({ guest, place, pinned }) => ({ vmid: guest.vmid, to: place.node, pinned })),
      down: stuck.map(({ guest }) => guest.vmid),
      quiet: quiet?.says ?? null,
    },
    guards: [...guards, { code: `spare:${name}`, says: `the other nodes can do without ${name}` }],
    observations: [
      ...[...moves, ...off].map((move) => ({ label: here.named([move.guest]), value: moveText(move) })),
      ...stay.map(({ guest, why }) => ({ label: here.named([guest]), value: `is off, and stays there: ${why}` })),
      ...copiesStop(here),
    ],
    risks: dangers(moves, stuck, here),
    steps,
    reserves: [],
    locks: [
      nodesLock(reader.name),
      `node/${reader.name}/${name}`,
      ...[...running, ...stopped].map(({ vmid }) => `guest/${reader.name}/${vmid}`),
    ],
  };
}

/** Not while another one is away: the rest must bear the loss of one more. */
async function spared(name: string, { reader, everything, kept }: PlanContext, what: string): Promise<void> {
  const [nodes, membership, ceph] = await Promise.all([everything.nodes(), reader.membership(), everything.ceph()]);
  const [need] = needsOf(name, { nodes, membership, ceph });
  if (need) {
    const next = need.code === 'quorum' ? 'add a node or a QDevice first' : 'mend that first: one node at a time';
    fail('conflict', { what, why: need.why, next });
  }
  const drains = await readRecords(kept, DRAINS, drainSchema);
  const other = drains.find(({ cluster, node: drained }) => cluster === reader.name && drained !== name);
  if (other)
    fail('conflict', {
      what,
      why: `${other.node} was emptied before, and has not returned`,
      next: `{root}node return node:${other.node}`,
    });
}

function mayShutDown(stuck: readonly Stuck[], { named }: GuestsOn, isAllowed: boolean, what: string): void {
  const managed = stuck.find((one) => one.managed);
  if (isAllowed && !managed) return;
  const whys = stuck.map(({ guest, why }) => `${named([guest])} cannot move. ${why}`);
  const next = managed ? 'change that first' : 'change that, or add down:yes, and it is shut down instead';
  fail('conflict', { what, why: whys.join('\n'), next });
}

/** What must have worked before the node counts as empty: guests that are off may stay. */
const needed = (steps: readonly PlannedStep[], off: readonly Move[]): readonly string[] =>
  steps.map(({ name }) => name).filter((name) => !off.some(({ guest }) => name === moveName(guest)));

const moveName = ({ vmid }: Pick<Guest, 'vmid'>): string => `move-${vmid}`;

async function leavingSteps(
  moves: readonly Move[],
  stuck: readonly Stuck[],
  off: readonly Move[],
  context: PlanContext,
): Promise<PlannedStep[]> {
  const most = await context.everything.workers();
  const asked = moves.filter(({ pinned }) => !pinned);
  const away = await Promise.all(asked.map((move) => moveStep(move, most, context)));
  const names = [...away.map(({ name }) => name), ...stuck.map((one) => shutStep(one).name)];
  // Where one fails, its target may be gone or full: no other guest is interrupted for a node that has to stay on.
  const inOrder = (step: PlannedStep, at: number) => ({ ...step, needs: names.slice(0, at) });
  return [
    ...away.map(inOrder),
    ...(await Promise.all(off.map((move) => moveStep(move, most, context)))).map((step) => inOrder(step, away.length)),
    ...stuck.map((one, at) => inOrder(shutStep(one), away.length + at)),
  ];
}

const secondsFor = (moves: readonly Move[]): number =>
  moves.reduce((total, { place }) => total + secondsToMove(place, true), 0);

async function moveStep({ guest, managed, place }: Move, most: number, context: PlanContext): Promise<PlannedStep> {
  const running = guest.status !== 'stopped';
  const connections = running && guest.type === 'qemu' && (await keepsConnections([guest.node, place.node], context));
  const seconds = secondsToMove(place, managed);
  const step = migrateStep(guest, { target: place.node, running, managed, connections, seconds });
  return { ...step, name: moveName(guest), alone: true, beside: besideOthers(guest, place, most) };
}

const shutStep = ({ guest }: Stuck): PlannedStep => ({
  ...shutdownStep(guest, 180),
  name: `shutdown-${guest.vmid}`,
  alone: true,
});

/** Only now is it known whether the node may go off. */
async function lastStep(name: string, needs: readonly string[], context: PlanContext): Promise<PlannedStep> {
  const { kept, reader } = context;
  const key = `${reader.name}/${name}`;
  const value = { cluster: reader.name, node: name };
  const old = (await kept.entry(DRAINS, key))?.value ?? null;
  const { undo: _, ...step } = recordStep({ shelf: DRAINS, key, value }, old, {
    name: 'check',
    says: `Checking whether ${name} is empty and may go off`,
  });
  return {
    ...step,
    settle: { probe: { kind: 'node-empty', node: name, spare: true }, seconds: 60 },
    otherwise: `leave ${name} on until that is mended`,
    // A guest that is off may have failed to move.
    stays: `No guest runs on ${name}, so it may go off. When it is back: {root}node return node:${name}`,
    alone: true,
    needs,
  };
}

function moveText({ guest, place, why, pinned }: Move): string {
  return `to ${place.node}, ${meanwhile(guest, place)}: ${why}${pinned ? `, and takes it home when ${guest.node} returns` : ''}`;
}

function dangers(moves: readonly Move[], stuck: readonly Stuck[], { named }: GuestsOn): readonly Risk[] {
  const full = [...new Set(moves.filter(({ tight }) => tight).map(({ place }) => place.node))];
  const own = moves.flatMap(({ guest, place }) =>
    place.risks
      .filter(({ code }) => !/^(memory-tight|ha-failback)$/.test(code))
      .map(({ code, says }) => ({ code: `${guest.vmid}:${code}`, says: `${named([guest])}: ${says}` })),
  );
  return [
    ...(stuck.length > 0
      ? [{ code: 'guests-down', says: `DOWN until it returns: ${named(stuck.map(({ guest }) => guest))}.` }]
      : []),
    ...full.map((to) => ({
      code: `memory:${to}`,
      says: `${to} runs out of memory if all its guests use what they may.`,
    })),
    ...own,
  ];
}

/** The plan names its moves first, in this order. Where HA takes a guest when the maintenance begins, HA decides. */
function whereTo({ intent, observations }: Plan): readonly Fact[] {
  const moves = (Array.isArray(intent['moves']) ? intent['moves'] : []) as readonly { to: string; pinned: boolean }[];
  return moves.map(({ pinned, to }, at) => ({
    label: observations[at]?.label ?? '',
    value: pinned ? 'moved by HA' : `now on ${to}`,
  }));
}

function preview(made: Plan): Card {
  const moves = Array.isArray(made.intent['moves']) ? made.intent['moves'].length : 0;
  const quiet = made.intent['quiet'];
  const [how, ...why] = paceOf(made, `Moves ${count(moves, 'guest')}`);
  return previewCard(made, [
    ...(moves > 0 ? [`${how} You can stop it at any time.`, ...why] : ['No guest has to move.']),
    typeof quiet === 'string'
      ? `While ${intentText(made, 'node')} is off, that raises no alarm ${quiet}. If it is still off then, it alarms.`
      : 'When it goes off, that is posted as usual.',
  ]);
}
