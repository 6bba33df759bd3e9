import { MINUTE } from '../../../src/core/basics/time-units.ts';
import type { Fact } from '../../../src/core/chat/card.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { nodePowerStep } from '../../../src/core/operations/node/power.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { checkpointStep, readNodeBackProbe, WAIT_UNTIL_ALL_BACK } from './after-boot.ts';
import { type NodeGuests, readOnbootGuests } from './guests.ts';
import { planNooutForReboot, rebootNooutFacts } from './noout.ts';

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
  const starts = onboot.map(({ vmid }) => vmid);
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

/** Adds to the steps of a plain reboot: noout around them, and the wait until all that is up now is up again. */
export async function withNooutAndBootCheck(
  node: string,
  steps: readonly PlannedStep[],
  context: PlanContext,
): Promise<{ readonly steps: readonly PlannedStep[]; readonly facts: readonly Fact[] }> {
  const { everything, nodes } = context;
  // A node that cannot say what it has may need its reboot all the more. The check `next-boot` reports its own part.
  const [upNow, boot, ceph, noout] = await Promise.all([
    attempt(() => readNodeBackProbe(node, context)),
    attempt(() => nodes.nextBoot(node, false)),
    everything.ceph(),
    planNooutForReboot(node, context),
  ]);
  const isSole = (await everything.nodes()).length === 1;
  const release = answerOf(boot)?.kernel;
  const kernel = release ? { release, isRequired: false } : undefined;
  const probe = { kind: 'node-back', node, ...answerOf(upNow), cephDaemons: ceph?.up, kernel } as const;
  const back: PlannedStep = {
    ...checkpointStep('back', { cluster: everything.name, node }, `Checking that all is up again on ${node}`),
    settle: { probe, seconds: WAIT_UNTIL_ALL_BACK },
    otherwise: `check ${node} in Proxmox${isSole ? '' : ', before any guest moves there and before another node reboots'}`,
    alone: true,
  };
  const facts = rebootNooutFacts(ceph, [node], noout.set);
  if (release) facts.push({ label: 'Boots kernel', value: release });
  if ('failed' in upNow)
    facts.push({
      label: 'Not checked afterwards',
      value: `network and storages: ${upNow.failed}`,
      stands: 'among-dangers',
    });
  return { steps: [...noout.set, ...steps, back, ...noout.unset], facts };
}
