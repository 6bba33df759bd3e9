import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fail } from '../../../src/core/failure.ts';
import { hostsBot } from '../../../src/core/site/hosts-bot.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { chooseDrainTargets } from '../drain/choose-targets.ts';
import { type StayingGuest, stuckReasons } from '../drain/guest-downtime.ts';
import type { DrainMove } from '../drain/placement.ts';
import type { NodeGuests } from '../maintenance/guests.ts';
import type { NodeUpdateIntent, TurnSetting } from './intent.ts';

interface GuestsAtReboot {
  readonly moves: readonly DrainMove[];
  /** These go down with the node. */
  readonly stuck: readonly StayingGuest[];
}

/**
 * Says where each running guest is during the reboot. Guests that are off stay, since the node is back within minutes.
 * With `whyNoneMoves`, all go down with it.
 */
export async function placeGuestsForReboot(
  node: string,
  guests: NodeGuests,
  { whyNoneMoves, updated, upgraded }: TurnSetting & { readonly whyNoneMoves: string | undefined },
  context: PlanContext<NodeUpdateIntent>,
): Promise<GuestsAtReboot> {
  if (whyNoneMoves === undefined) {
    const approved = context.previous?.intent.nodes.find((turn) => turn.node === node)?.moves ?? [];
    return chooseDrainTargets(node, { ...guests, stopped: [] }, approved, context, updated, upgraded);
  }
  const details = await mapWithLimit(guests.running, (guest) => context.everything.guestDetail(guest));
  const stuck = details.map((guest) => ({ guest, managed: guests.services.has(guest.vmid), why: whyNoneMoves }));
  return { moves: [], stuck };
}

export function assertMayGoDownWithNode(
  stuck: readonly StayingGuest[],
  guests: NodeGuests,
  isDownAllowed: boolean,
  { what, bot }: Pick<PlanContext, 'bot'> & { readonly what: string },
): void {
  if (stuck.length === 0) return;
  const why = stuckReasons(stuck, guests).join('\n');
  const withoutReboot = 'or install without a reboot: add reboot:no';
  if (stuck.some(({ managed }) => managed))
    fail('conflict', { what, why, next: `guests of HA must be able to move: change that, ${withoutReboot}` });
  if (!isDownAllowed)
    fail('conflict', { what, why, next: `add down:yes, and they go down with their node; ${withoutReboot}` });
  const staysOffWithBot = ({ name, networks, onboot }: GuestDetail) => hostsBot(bot, name, networks) && !onboot;
  const botGuest = stuck.find(({ guest }) => staysOffWithBot(guest));
  if (botGuest)
    fail('conflict', {
      what,
      why: `Bascule seems to run in ${guests.named([botGuest.guest])}, which does not start at boot: the update could not continue`,
      next: cardText`run ${commandText('set', { vmid: botGuest.guest.vmid, onboot: 'yes' })}, ${withoutReboot}`,
    });
}
