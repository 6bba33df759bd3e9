import type { PlanContext } from '../../../src/core/commands/command.ts';
import { addressesOfCard, connectedCards, gatewaysOfCard } from '../../../src/core/network/network-cards.ts';
import { hostsBot } from '../../../src/core/site/hosts-bot.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { readNeighbours, readNodeAddresses } from '../../checks/network/neighbours.ts';
import type { NetworkedGuest } from '../../guest/guest-networks.ts';
import { bringsIdentities } from '../../guest/placement/identity.ts';
import type { NodeToUpdate } from './choose-nodes.ts';

/** A gateway serves many guests, so a part of a large cluster mostly shows it. */
const MOST_GUESTS_READ = 300;

/** The later a reason stands here, the later the node's turn. */
const REASONS_TO_COME_LATE = ['is a gateway of guests', 'runs Bascule'] as const;

export interface NodeInOrder extends NodeToUpdate {
  readonly lateBecause: (typeof REASONS_TO_COME_LATE)[number] | null;
}

/**
 * A bad update should show on a node that nobody needs for repairing it. So gateways and the bot's own node come last.
 * Nodes that are too old for the guests of the others come first. The rest stays in the order in which it was named.
 */
export async function orderNodesForUpdate(
  chosen: readonly NodeToUpdate[],
  context: PlanContext,
): Promise<readonly NodeInOrder[]> {
  if (chosen.length === 1) return chosen.map((one) => ({ ...one, lateBecause: null }));
  const running = (await context.everything.guests()).filter(({ status }) => status !== 'stopped');
  const { read: guests } = await readNeighbours(running, MOST_GUESTS_READ, context);
  const gateways = new Set(guests.flatMap((guest) => connectedCards(guest).flatMap(gatewaysOfCard)));
  const withReasons = await mapWithLimit(chosen, async (one) => {
    const ownGuests = guests.filter(({ node }) => node === one.node.name);
    return { ...one, lateBecause: await whyLate(one.node.name, ownGuests, gateways, context) };
  });
  const rank = ({ lateBecause }: NodeInOrder) =>
    lateBecause === null ? -1 : REASONS_TO_COME_LATE.indexOf(lateBecause);
  const isOld = ({ updates }: NodeInOrder) => Number(bringsIdentities(updates));
  return withReasons.toSorted((a, b) => rank(a) - rank(b) || isOld(b) - isOld(a));
}

async function whyLate(
  node: string,
  guests: readonly NetworkedGuest[],
  gateways: ReadonlySet<string>,
  context: PlanContext,
): Promise<NodeInOrder['lateBecause']> {
  const { bot } = context;
  if (hostsBot(bot, node) || guests.some(({ name, networks }) => hostsBot(bot, name, networks))) return 'runs Bascule';
  const { addresses } = await readNodeAddresses(node, context);
  const ofGuests = guests.flatMap((guest) => connectedCards(guest).flatMap(addressesOfCard));
  return [...addresses, ...ofGuests].some((address) => gateways.has(address)) ? 'is a gateway of guests' : null;
}
