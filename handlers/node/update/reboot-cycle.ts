import type { Guest, Node } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import { fail } from '../../../src/core/failure.ts';
import type { PlannedStep, PlanRisk, Probe } from '../../../src/core/plan.ts';
import { reasonsNodeIsNeeded } from '../../../src/core/pve/node-needed.ts';
import { MINUTE } from '../../../src/core/time-units.ts';
import { checkRebootRights } from '../../operations/token-rights.ts';
import { drainRisks, type StayingGuest } from '../drain/consequences.ts';
import { readEmptiedNodes } from '../drain/emptied-nodes.ts';
import type { DrainMove } from '../drain/placement.ts';
import { planDrainSteps } from '../drain/steps.ts';
import { type NodeGuests, readNodeGuests } from '../maintenance/guests.ts';
import { planPowerSteps } from '../maintenance/power-steps.ts';
import { prefetchForDrainMoves, prefetchForNodeChecks } from '../maintenance/prefetch.ts';
import { type NodeUpdateIntent, type TurnSetting, updateStepName } from './intent.ts';
import { assertMayGoDownWithNode, placeGuestsForReboot } from './leaving-guests.ts';
import { checkpointStep } from './settled.ts';
import { planWayBack } from './way-back.ts';

/** A node is emptied, rebooted and filled again, by the steps of `node drain`, `node reboot` and `node return`. */
export interface RebootCycle {
  readonly steps: readonly PlannedStep[];
  readonly risks: readonly PlanRisk[];
  readonly guests: NodeGuests;
  readonly moves: readonly DrainMove[];
  /** These go down with the node. */
  readonly stuck: readonly StayingGuest[];
  readonly stoppedOnboot: readonly Guest[];
  readonly wasEmptied: boolean;
}

/** A backup of one of its guests may have to end first. */
const WAIT_UNTIL_SPARE = 15 * MINUTE;
/** Network storage may come up minutes after the node. */
const WAIT_UNTIL_ALL_BACK = 10 * MINUTE;

export async function planRebootCycle(
  node: Node,
  { wanted, settled, updated }: TurnSetting,
  context: PlanContext<NodeUpdateIntent>,
): Promise<RebootCycle> {
  const { everything, bot } = context;
  const { name } = node;
  const place = { cluster: everything.name, node: name };
  const what = `No node was updated: ${name} cannot reboot`;
  prefetchForNodeChecks(name, everything);
  prefetchForDrainMoves(name, everything);
  const { isSole, losesQuorum, wasEmptied } = await assertNodeMayReboot(name, context, what);
  let whyNoneMoves: string | undefined;
  if (isSole) whyNoneMoves = 'There is no other node';
  else if (losesQuorum) whyNoneMoves = `The others have no quorum without ${name}`;
  else if (wasEmptied) whyNoneMoves = `${name} counts as emptied already`;
  else if (wanted.move === false) whyNoneMoves = 'The command says move:no';

  const guests = await readNodeGuests(name, context);
  const { moves, stuck } = await placeGuestsForReboot(name, guests, { whyNoneMoves, updated }, context);
  assertMayGoDownWithNode(stuck, guests, wanted.down ?? false, { what, bot });
  await checkRebootRights(
    context,
    name,
    moves.map(({ guest }) => guest),
    what,
  );
  const staying = guests.running.filter(({ vmid }) => stuck.some(({ guest }) => guest.vmid === vmid));
  const runsOnly = (allowed: readonly Guest[]): Probe => {
    const probe = { kind: 'node-empty', node: name, spare: true, except: allowed.map(({ vmid }) => vmid) } as const;
    return losesQuorum ? { ...probe, losesQuorum } : probe;
  };

  const drain =
    whyNoneMoves === undefined ? await planDrainSteps(node, { moves, stuck: [], stoppedMoves: [] }, context, what) : [];
  const power = await planPowerSteps(name, 'reboot', { ...guests, running: staying }, isSole || undefined, context);
  const [reboot, ...starts] = power.steps;
  if (!reboot) throw new Error(`the reboot of ${name} has no step`);
  const wayBack = await planWayBack(name, drain, moves, context, what);
  const ofNode = (step: PlannedStep): PlannedStep => ({ ...step, name: `${step.name}-${name}`, needs: undefined });
  const steps = [
    checkpointStep('spare', place, `Checking that the cluster can do without ${name}`, {
      probes: [settled, runsOnly(guests.running)],
      seconds: WAIT_UNTIL_SPARE,
    }),
    ...drain.map((step) => ofNode(asRequiredStep(step, staying))),
    // Whatever was started there since the plan keeps the node up.
    {
      ...reboot,
      name: updateStepName('reboot', name),
      gate: { probes: [runsOnly(staying)], seconds: WAIT_UNTIL_SPARE },
    },
    checkpointStep('back', place, `Checking the network and the storages of ${name}`, {
      probes: [await readAllBackProbe(name, context)],
      seconds: WAIT_UNTIL_ALL_BACK,
    }),
    ...[...starts, ...wayBack].map(ofNode),
  ];
  return {
    steps,
    risks: drainRisks(moves, [], guests),
    guests,
    moves,
    stuck,
    stoppedOnboot: power.stoppedOnboot,
    wasEmptied,
  };
}

/** The check `node-missed` decides whether the quorum may go. */
async function assertNodeMayReboot(node: string, context: PlanContext, what: string) {
  const { everything } = context;
  const [nodes, membership, ceph, emptied] = await Promise.all([
    everything.nodes(),
    everything.membership(),
    everything.ceph(),
    readEmptiedNodes(context),
  ]);
  const other = [...emptied.values()].find((candidate) => candidate.node !== node);
  if (other) fail('conflict', { what, why: other.why, next: `one node at a time; ${other.next}` });
  const needs = reasonsNodeIsNeeded(node, { nodes, membership, ceph });
  const need = needs.find(({ code }) => code !== 'quorum');
  if (need)
    fail('conflict', { what, why: need.why, next: 'fix that first, or install without a reboot: add reboot:no' });
  return { isSole: membership.members.length === 1, losesQuorum: needs.length > 0, wasEmptied: emptied.has(node) };
}

/** In a drain each guest moves by itself. Here the first that fails ends the run, and `staying` may still run at the end. */
function asRequiredStep(drainStep: PlannedStep, staying: readonly Guest[]): PlannedStep {
  const { alone: _alone, stays: _stays, ...step } = drainStep;
  if (step.settle?.probe.kind !== 'node-empty' || !step.settle.probe.spare) return step;
  const probe = { ...step.settle.probe, except: staying.map(({ vmid }) => vmid) };
  return { ...step, settle: { ...step.settle, probe }, otherwise: undefined };
}

async function readAllBackProbe(node: string, { everything }: PlanContext): Promise<Probe> {
  const [interfaces, storages] = await Promise.all([everything.nodeInterfaces(node), everything.storages(node)]);
  return {
    kind: 'node-back',
    node,
    interfaces: interfaces
      .filter(({ active }) => active)
      .map(({ name }) => name)
      .toSorted(),
    storages: storages
      .filter(({ active }) => active)
      .map(({ id }) => id)
      .toSorted(),
  };
}
