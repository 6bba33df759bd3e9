import { MINUTE } from '../../src/core/basics/time-units.ts';
import type { PlanChange } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import { changesOfPlan } from '../../src/core/changes/step-changes.ts';
import type { CardText } from '../../src/core/chat/card.ts';
import type { Guest } from '../../src/core/cluster/cluster.ts';
import { throwRefusal } from '../../src/core/failure.ts';
import {
  describeRemainingGuests,
  isGuestMigrating,
  remainingGuests,
  secondsToWaitFor,
} from '../../src/core/pve/remaining-guests.ts';
import { GUEST_TOOL } from '../../src/core/pve/type-words.ts';
import { asCode, cardText } from '../../src/core/text/card-text.ts';
import { visibleGuestNamer } from '../cards/guest-names.ts';
import { locksThatPass } from '../operations/preconditions.ts';

/** Work that is cut off half way leaves a lock and half a copy. So a node is left alone while any is under way there. */
export const nodeBusyCheck = defineCheck({
  name: 'node-busy',
  kinds: ['node-off', 'node-emptied'],
  async inspect(changes, context) {
    await Promise.all(changes.map(({ node }) => assertIdle(node, context)));
    return {};
  },
});

async function assertIdle(node: string, context: CheckContext): Promise<void> {
  const { everything } = context;
  const [allGuests, guestsOfNode, services, named, plans] = await Promise.all([
    everything.guests(),
    everything.guestsOf(node),
    everything.haServices(),
    visibleGuestNamer(context.reader),
    context.underWay(),
  ]);
  const moving = allGuests.filter((guest) => guest.node !== node && isGuestMigrating(guest, services));
  if (moving[0])
    throwRefusal('conflict', {
      why: `Proxmox is moving ${named(moving)}, perhaps to this node`,
      next: whenToRetry(moving[0], context),
      passesWithin: secondsToWaitFor(moving[0]),
    });
  const inUnknownState = guestsOfNode.filter(({ status }) => status === 'unknown');
  if (inUnknownState.length > 0)
    throwRefusal('unavailable', {
      why: `It is unknown whether ${named(inUnknownState)} runs`,
      next: 'try again in a minute',
    });
  const busy = remainingGuests(guestsOfNode, services).filter(
    ({ because, guest }) => because !== 'runs' && !locksThatPass(context).includes(guest.lock ?? ''),
  );
  if (busy[0])
    throwRefusal('conflict', {
      why: describeRemainingGuests(node, busy, named).join('\n'),
      next: whenToRetry(busy[0].guest, context),
      passesWithin: secondsToWaitFor(busy[0].guest),
    });
  // A reboot starts its own guests again, and whoever comes next waits for its lock.
  const otherRuns = plans.filter((plan) => !changesOfPlan(plan).some(({ kind }) => kind === 'node-off'));
  if (otherRuns.flatMap(({ current }) => changesOfPlan(current)).some((change) => bringsGuest(change, node)))
    throwRefusal('conflict', {
      why: `Another run is about to put a guest on ${node}, or to start one there`,
      next: cardText`try again when that has ended: ${asCode('{root}approval list')}`,
      passesWithin: 15 * MINUTE,
    });
}

function bringsGuest(change: PlanChange, node: string): boolean {
  if (change.kind === 'move' || change.kind === 'recover') return change.target === node;
  return (change.kind === 'create' || change.kind === 'replace' || change.kind === 'start') && change.node === node;
}

function whenToRetry({ lock, node, type, vmid }: Guest, { sees }: CheckContext): CardText {
  if (lock === undefined) return cardText`try again when HA is done: ${asCode('{root}ha list')}`;
  if (!sees(vmid)) return 'try again when that has ended';
  return cardText`try again when that has ended; if no task does it any more, on ${node}: ${asCode(`${GUEST_TOOL[type]} unlock ${vmid}`)}`;
}
