import { HOUR, MINUTE } from '../../../src/core/basics/time-units.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { asRefusal, refusingAs } from '../../../src/core/failure.ts';
import type { NodeUpdates } from '../../../src/core/node-program/node-updates.ts';
import type { PlanDanger, PlannedStep } from '../../../src/core/plans/plan.ts';
import { installUpdatesStep } from '../../operations/update-steps.ts';
import { countSecurityUpdates } from '../../update/packages/words.ts';
import { checkpointStep } from '../maintenance/after-boot.ts';
import { hasPackagesToChange } from './choose-nodes.ts';
import { type NodeTurn, type NodeUpdateIntent, type TurnSetting, updateStepName } from './intent.ts';
import type { NodeInOrder } from './order.ts';
import { planRebootCycle, type RebootCycle } from './reboot-cycle.ts';

export interface UpdateStage {
  readonly intent: NodeTurn;
  readonly updates: NodeUpdates;
  readonly cycle: RebootCycle | undefined;
  readonly steps: readonly PlannedStep[];
  readonly risks: readonly PlanDanger[];
  /** The guests that no other run may change meanwhile. */
  readonly vmids: readonly number[];
}

/** HA elects another master within two minutes. */
const WAIT_BEFORE_INSTALL = 5 * MINUTE;
/** Proxmox tries a failed replication again after half an hour at most, and Ceph has to catch up. */
const WAIT_AFTER_NODE = HOUR;

export async function planUpdateStage(
  turn: NodeInOrder,
  setting: TurnSetting,
  context: PlanContext<NodeUpdateIntent>,
): Promise<UpdateStage> {
  const { updates, reboot, lateBecause } = turn;
  const { settled } = setting;
  const node = turn.node.name;
  const cluster = context.reader.name;
  const installation: PlannedStep[] = [];
  if (hasPackagesToChange(updates)) {
    const step = installUpdatesStep(cluster, node, updates);
    // The last node must not be the first to say that its config does not allow this.
    await refusingAs('No node was updated', () => asRefusal(() => context.nodes.dryRun(step.call)));
    installation.push({
      ...step,
      name: updateStepName('install', node),
      gate: { probes: [settled], seconds: WAIT_BEFORE_INSTALL },
    });
  }
  const cycle = reboot === 'no' ? undefined : await planRebootCycle(turn, installation, setting, context);
  const steps = [...(cycle?.steps ?? installation)];
  const says = `${setting.waiting} after updating ${node}`;
  steps.push(checkpointStep('end', { cluster, node }, says, { probes: [settled], seconds: WAIT_AFTER_NODE }));
  return {
    intent: {
      node,
      packages: updates.install.length + updates.remove.length,
      security: countSecurityUpdates(updates),
      reboot,
      rebootFor: updates.rebootFor,
      moves: (cycle?.moves ?? []).map(({ guest, place }) => ({ vmid: guest.vmid, to: place.node })),
      wasEmptied: cycle?.wasEmptied ?? false,
      ...(cycle?.leavesGuestsAway && { leavesGuestsAway: true }),
      lateBecause,
      kernel: updates.kernel.running,
    },
    updates,
    cycle,
    steps: steps.map((step) => ({ ...step, stage: node })),
    risks: [...removalDangers(node, updates), ...(cycle?.risks ?? [])],
    vmids: cycle ? [...cycle.guests.running, ...cycle.guests.stopped].map(({ vmid }) => vmid) : [],
  };
}

function removalDangers(node: string, { remove }: NodeUpdates): readonly PlanDanger[] {
  if (remove.length === 0) return [];
  return [
    {
      code: 'removes-packages',
      says: `apt will remove these packages from ${node}: ${remove.map(({ name }) => name).join(', ')}.`,
    },
  ];
}
