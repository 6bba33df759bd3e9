import type { Volume } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { setConfigKey } from '../../../src/core/operations/guest/config.ts';
import { nodeProgramUndo } from '../../../src/core/operations/node-verb.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import type { GuestRef } from '../../../src/core/pve/guest-label.ts';
import { nodeCall } from '../../../src/core/verbs/call.ts';
import { whyNodeWouldRefuse } from '../../guest/restore/detach.ts';

/** What a test does to its copy that a restore does not. */

/** A VM does not start while a drive names an ISO image that is gone, and no restore takes a drive's setting. */
export const ejectStep = (copy: GuestRef, { key }: Pick<Volume, 'key'>): PlannedStep => ({
  name: `eject-${key}`,
  says: `Taking the CD out of ${key} of the copy ${copy.vmid}`,
  ...setConfigKey(copy, key, 'none,media=cdrom'),
  repeat: 'refused',
  goesWith: 'restore',
  own: true,
});

/**
 * A restore that is killed leaves its copy locked, and only the node program can unlock that. It refuses while a task runs.
 * Where the node would refuse anyway, the card gives the lines for root.
 */
export async function withUnlocking(
  steps: readonly PlannedStep[],
  { node, type, vmid }: GuestRef,
  context: PlanContext,
): Promise<readonly PlannedStep[]> {
  const call = nodeCall({ cluster: context.reader.name, node }, 'guest.unlock', { vmid, type, lock: 'create' });
  if ((await whyNodeWouldRefuse(call, context)) !== undefined) return steps;
  const unlock = { ...nodeProgramUndo(call, `Unlocking the half-restored copy ${vmid}`), ifLocked: true as const };
  return steps.map((step) => (step.name === 'restore' ? { ...step, undo: [unlock, ...(step.undo ?? [])] } : step));
}
