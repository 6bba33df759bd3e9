import type { Guest } from '../../../src/core/cluster.ts';
import type { PlanContext } from '../../../src/core/command.ts';
import type { PlannedStep } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { mapWithLimit } from '../../../src/core/slices.ts';
import { MINUTE } from '../../../src/core/time-units.ts';
import { startStep } from '../../operations/guest-power-steps.ts';
import { nodePowerStep } from '../../operations/node-power-step.ts';
import type { NodeGuests } from './guests.ts';

/**
 * Plans that a node goes down with its running guests, and after a reboot that they run again. `stoppedOnboot` are off
 * now, and the node starts them when it boots.
 */
export async function planPowerSteps(
  node: string,
  verb: 'reboot' | 'shutdown',
  guests: NodeGuests,
  sole: true | undefined,
  context: PlanContext,
): Promise<{ readonly steps: readonly PlannedStep[]; readonly stoppedOnboot: readonly Guest[] }> {
  const reboots = verb === 'reboot';
  const onboot = reboots ? await readOnbootGuests(guests, context) : [];
  const stoppedOnboot = onboot.filter(({ status }) => status === 'stopped');
  const starts = onboot.filter(({ status }) => status !== 'stopped').map(({ vmid }) => vmid);
  const goes = guests.running.map(({ vmid }) => vmid);
  let powerStep: PlannedStep = nodePowerStep(node, verb, { goes, starts, sole });
  if (stoppedOnboot.length > 0)
    powerStep = { ...powerStep, causes: stoppedOnboot.map(({ vmid }) => ({ kind: 'start', vmid, node })) };
  const startSteps = reboots ? guests.running.map(startAgainStep) : [];
  return { steps: [powerStep, ...startSteps], stoppedOnboot };
}

/** Starts a guest unless the node has done so. One that does not start is named, and holds up no other. */
const startAgainStep = (guest: Guest): PlannedStep => ({
  ...startStep(guest, { seconds: 3 * MINUTE }),
  name: `start-${guest.vmid}`,
  says: `Starting ${guestLabel(guest)}, unless it runs`,
  alone: true,
  needs: ['reboot'],
});

/** Returns the guests that the node starts when it boots, also if they are off now. It leaves HA's guests to HA. */
export async function readOnbootGuests(
  { running, stopped, services }: NodeGuests,
  { everything }: PlanContext,
): Promise<readonly Guest[]> {
  const guests = [...running, ...stopped].filter(({ vmid }) => !services.has(vmid));
  const details = await mapWithLimit(guests, (guest) => everything.guestDetailFromConfig(guest));
  return details.filter(({ onboot }) => onboot);
}
