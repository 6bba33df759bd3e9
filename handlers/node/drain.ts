import type { Change } from '../../src/core/changes/change.ts';
import type { Guest } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { PlannedStep, Risk } from '../../src/core/plan.ts';
import { migrateStep } from '../../src/core/pve/migration.ts';
import { recordStep } from '../../src/core/pve/node-operations.ts';
import { shutdownStep } from '../../src/core/pve/operations.ts';
import { DRAINS } from '../../src/core/records-kept.ts';
import { knownNode, online } from '../parts/checks.ts';
import { keepsConnections } from '../parts/migration/plan.ts';
import { besideOthers, meanwhile, secondsToMove } from '../parts/migration/time.ts';
import { node, optional, silenceFor, untilTime } from '../parts/options.ts';
import { onGuests } from '../parts/privileges.ts';
import { type DrainIntent, drainPreview, drainResult } from './parts/drain-cards.ts';
import {
  copiesStop,
  down,
  type GuestsOn,
  guestsOn,
  HIDDEN,
  nodesLock,
  noneUnclear,
  ofEach,
} from './parts/guests-on.ts';
import { mustStayOn } from './parts/lapse.ts';
import { maintenanceStep } from './parts/maintenance.ts';
import { placed } from './parts/placed.ts';
import type { Move, Stuck } from './parts/placement.ts';
import { quietStep, quietTime } from './parts/quiet.ts';
import { readAheadToLeave, readAheadToMove } from './parts/read-ahead.ts';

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
  preview: drainPreview,
  result: drainResult,
  until: 'node return',
  watch: { shelf: DRAINS, look: ({ intent }, context) => mustStayOn(intent.node, context) },
});

interface Wanted {
  readonly node: string;
  readonly for: number | undefined;
  readonly until: string | undefined;
  readonly down: boolean | undefined;
}

async function plan(wanted: Wanted, context: PlanContext<DrainIntent>): Promise<PlanBody<DrainIntent>> {
  const { reader, everything } = context;
  const nodes = await reader.nodes();
  const found = knownNode(nodes, wanted.node, `${wanted.node} was not emptied`);
  const { name } = found;
  const what = `${name} was not emptied`;
  const guards = [online(found, nodes, what)];
  const quiet = quietTime(wanted, context, what);
  readAheadToLeave(name, everything);
  readAheadToMove(name, everything);
  await noneUnclear(context, what);
  const here = await guestsOn(name, context);
  const { moves, stuck, off, stay } = await placed(name, here, context);
  if (stuck.length > 0) mayShutDown(stuck, here, wanted.down ?? false, what);
  const steps = await leavingSteps(moves, stuck, off, context);
  const byHa = moves.filter(({ pinned }) => pinned);
  const isHaUsed = (await everything.haServices()).some(({ requested }) => requested !== 'ignored');
  const beginsMaintenance = isHaUsed && found.hastate !== 'maintenance';
  if (beginsMaintenance) {
    const step = await maintenanceStep(name, true, emptyOf(name, byHa, false), context, what);
    steps.push({ ...step, alone: true, needs: needed(steps, off), causes: byHa.map(causedMove) });
  }
  // Where the maintenance has begun before, HA is at its moves already.
  steps.push(await lastStep(name, needed(steps, off), emptyOf(name, beginsMaintenance ? [] : byHa, true), context));
  if (quiet) steps.push(quietStep(name, quiet, context));
  const { running, stopped } = here;
  return {
    refusal: what,
    target: { kind: 'node', id: name, name, node: name },
    title: `Empty node ${name}`,
    intent: {
      node: name,
      moves: [...moves, ...off].map(({ guest, place, pinned }) => ({
        vmid: guest.vmid,
        to: place.node,
        pinned,
        guest: here.sees(guest) ? here.named([guest]) : null,
      })),
      down: stuck.map(({ guest }) => guest.vmid),
      quiet: quiet?.says ?? null,
    },
    guards,
    observations: [
      ...ofEach([...moves, ...off], here, moveText, 'move to other nodes'),
      ...ofEach(stay, here, ({ why }) => `is off, and stays there: ${why}`, 'are off, and stay there'),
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

/** One line for each reason. */
function whyStuck(stuck: readonly Stuck[], { named, sees }: GuestsOn): readonly string[] {
  const visible = stuck.filter(({ guest }) => sees(guest));
  return [
    ...[...Map.groupBy(visible, ({ why }) => why)].map(
      ([why, same]) => `${named(same.map(({ guest }) => guest))} cannot move. ${why}`,
    ),
    ...(visible.length < stuck.length ? [`${HIDDEN} cannot move`] : []),
  ];
}

function mayShutDown(stuck: readonly Stuck[], here: GuestsOn, isAllowed: boolean, what: string): void {
  const managed = stuck.find((one) => one.managed);
  if (isAllowed && !managed) return;
  const next = managed ? 'change that first' : 'change that, or add down:yes, and it is shut down instead';
  fail('conflict', { what, why: whyStuck(stuck, here).join('\n'), next });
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

const causedMove = ({ guest, place, unsure }: Move): Change => ({
  kind: 'move',
  vmid: guest.vmid,
  running: true,
  ...(unsure ? {} : { target: place.node }),
});

type Settle = NonNullable<PlannedStep['settle']>;

/** It waits for as long as HA may need for the guests that it moves by itself. */
function emptyOf(node: string, byHa: readonly Move[], spare: boolean): Settle {
  const arrive = byHa.length > 0 ? { arrive: byHa.map(({ guest }) => guest.vmid) } : {};
  const moving = byHa.reduce((total, { place }) => total + secondsToMove(place, true), 0);
  return { probe: { kind: 'node-empty', node, spare, ...arrive }, seconds: (spare ? 60 : 120) + moving };
}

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
async function lastStep(
  name: string,
  needs: readonly string[],
  settle: Settle,
  context: PlanContext,
): Promise<PlannedStep> {
  const { kept, reader } = context;
  const key = `${reader.name}/${name}`;
  const value = { cluster: reader.name, node: name };
  const old = (await kept.entry(DRAINS, key))?.value ?? null;
  const { undo: _, ...step } = recordStep({ shelf: DRAINS, key, value }, old, {
    name: 'check',
    says: `Checking whether ${name} is empty`,
  });
  return {
    ...step,
    settle,
    otherwise: `leave ${name} on, fix that, and ask again: {root}node drain node:${name}`,
    // A guest that is off may have failed to move. Nobody keeps the card of such a run true, so it promises nothing.
    stays: `No guest ran on ${name} when this ended. Before a reboot or shutdown, Bascule checks again. When it is back: {root}node return node:${name}`,
    alone: true,
    needs,
  };
}

function moveText({ guest, place, why, pinned }: Move): string {
  return `to ${place.node}, ${meanwhile(guest, place)}: ${why}${pinned ? `, and takes it home when ${guest.node} returns` : ''}`;
}

function dangers(moves: readonly Move[], stuck: readonly Stuck[], here: GuestsOn): readonly Risk[] {
  const { named, sees } = here;
  const full = [...new Set(moves.filter(({ tight }) => tight).map(({ place }) => place.node))];
  // The checks know the dangers of a move only where it is sure where the guest goes.
  const own = moves
    .filter(({ guest, unsure }) => unsure && sees(guest))
    .flatMap(({ guest, place }) =>
      place.risks
        .filter(({ code }) => code !== 'memory-tight' && code !== 'ha-failback')
        .map(({ code, says }) => ({ code, says: `${named([guest])}: ${says}`, vmid: guest.vmid })),
    );
  return [
    ...(stuck.length > 0
      ? [
          {
            code: 'guests-down',
            says: `DOWN until it returns: ${named(stuck.map(({ guest }) => guest))}. ${whyStuck(stuck, here).join('. ')}.`,
          },
        ]
      : []),
    ...full.map((to) => ({
      code: `memory:${to}`,
      says: `${to} runs out of memory if all its guests use what they may.`,
    })),
    ...own,
  ];
}
