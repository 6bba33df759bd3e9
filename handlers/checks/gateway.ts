import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import type { Guest, GuestDetail } from '../../src/core/cluster/cluster.ts';
import {
  addressesOfCard,
  areOnSameNetwork,
  connectedCards,
  gatewaysOfCard,
} from '../../src/core/network/network-cards.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { capitalize, countOf } from '../../src/core/text/format.ts';
import { type GuestNamer, visibleGuestNamer } from '../cards/guest-names.ts';
import type { NetworkedGuest } from '../guest/guest-networks.ts';
import { interruptedBy, isOnlyMoved } from './changes/interruptions.ts';
import { nodeHasAddress, readNeighbours, readNodeAddresses } from './network/neighbours.ts';

/** At most this many guests are read. A gateway serves many, so a part of a large cluster mostly shows it. */
const MOST_FOR_NODE = 300;
export const MOST_FOR_GUEST = 200;
export const MOST_NAMED = 8;

/** A node or a guest may be the gateway of other guests, which are cut off while it is away. */
export const gatewayCheck = defineCheck({
  name: 'gateway',
  effects: ['interrupts'],
  async inspect(changes, context) {
    const { guests, nodes } = interruptedBy(changes, context);
    const routers = guests
      .flatMap(({ vmid }) => context.configured(vmid) ?? [])
      .filter((guest) => connectedCards(guest).some((card) => addressesOfCard(card).length > 0));
    if (routers.length + nodes.length === 0) return {};
    const most = nodes.length > 0 ? MOST_FOR_NODE : MOST_FOR_GUEST;
    const [{ read, unreadable, skipped }, named, nodeAddresses] = await Promise.all([
      guestsStillRunning(context).then((running) => readNeighbours(running, most, context)),
      visibleGuestNamer(context.reader),
      Promise.all(nodes.map((node) => readNodeAddresses(node, context))),
    ]);
    const naming = { named, sees: context.sees };
    const ofNodes = nodes.map(async (node) =>
      gatewayDangers(node, await usersOfNode(node, read, context), false, naming),
    );
    const ofGuests = routers.flatMap((router) => {
      const label = capitalize(context.label(router));
      const risks = gatewayDangers(label, usersOfGuest(router, read), isOnlyMoved(router.vmid, changes), naming);
      return risks.map((danger) => ({ ...danger, vmid: router.vmid }));
    });
    const unread = nodes.filter((_, index) => !nodeAddresses[index]?.whole);
    return {
      risks: [...(await Promise.all(ofNodes)).flat(), ...ofGuests],
      observations: await notCheckedFacts(unreadable, skipped, unread, context),
    };
  },
});

/** Lists the guests that still run after this plan. Those on the node that it is about come first. */
export async function guestsStillRunning({ changes, everything, plan }: CheckContext): Promise<readonly Guest[]> {
  const stopped = new Set(changes.filter((change) => change.kind === 'stop').map(({ vmid }) => vmid));
  const running = (await everything.guests()).filter(({ status, vmid }) => status !== 'stopped' && !stopped.has(vmid));
  const isOnTargetNode = ({ node }: Guest) => node === plan.target.node;
  return [...running.filter(isOnTargetNode), ...running.filter((guest) => !isOnTargetNode(guest))];
}

interface GatewayUse {
  readonly guest: Guest;
  readonly address: string;
}

function usersOfGuest(router: GuestDetail, others: readonly NetworkedGuest[]): readonly GatewayUse[] {
  const offered = connectedCards(router).flatMap((card) => addressesOfCard(card).map((address) => ({ card, address })));
  return others
    .filter(({ vmid }) => vmid !== router.vmid)
    .flatMap((guest) =>
      offered
        .filter(({ card, address }) =>
          connectedCards(guest).some(
            (guestCard) => areOnSameNetwork(guestCard, card) && gatewaysOfCard(guestCard).includes(address),
          ),
        )
        .map(({ address }) => ({ guest, address })),
    );
}

/** Each node may have the same address for its own guests, as with NAT. Then a guest uses that of the node that it is on. */
async function usersOfNode(
  node: string,
  others: readonly NetworkedGuest[],
  context: CheckContext,
): Promise<readonly GatewayUse[]> {
  const { addresses } = await readNodeAddresses(node, context);
  const moves = context.changes.filter((change) => change.kind === 'move');
  const targets = new Map(moves.map(({ vmid, target }) => [vmid, target]));
  const uses = others.flatMap((guest) =>
    connectedCards(guest)
      .flatMap(gatewaysOfCard)
      .filter((address) => addresses.includes(address))
      .map((address) => ({ guest, address })),
  );
  const hasItsOwn = await Promise.all(
    uses.map(({ guest, address }) => {
      const nodeAfterwards = targets.has(guest.vmid) ? targets.get(guest.vmid) : guest.node;
      return nodeAfterwards !== node && nodeHasAddress(nodeAfterwards, address, context);
    }),
  );
  return uses.filter((_, index) => !hasItsOwn[index]);
}

function gatewayDangers(
  label: string,
  uses: readonly GatewayUse[],
  moves: boolean,
  { named, sees }: Pick<CheckContext, 'sees'> & { readonly named: GuestNamer },
): readonly PlanDanger[] {
  if (uses.length === 0) return [];
  const guests = [...new Set(uses.map(({ guest }) => guest))].toSorted((a, b) => a.vmid - b.vmid);
  const addresses = [...new Set(uses.map(({ address }) => address))].join(', ');
  // Hidden guests are not counted.
  const isOneGuest = guests.length === 1 && guests.every(({ vmid }) => sees(vmid));
  const whoReaches = isOneGuest ? 'that guest reaches' : 'they reach';
  const when = moves ? 'While it moves,' : 'Without it,';
  const says = `${label} is the gateway (${addresses}) of ${named(guests, MOST_NAMED)}. ${when} ${whoReaches} no other network.`;
  return [{ code: 'gateway', says }];
}

async function notCheckedFacts(
  unreadable: readonly Guest[],
  skipped: number,
  nodes: readonly string[],
  { reader }: CheckContext,
): Promise<readonly Fact[]> {
  const down = (await reader.nodes()).filter(({ online }) => !online).map(({ name }) => name);
  const byNode = Map.groupBy(unreadable, ({ node }) => (down.includes(node) ? node : undefined));
  const unknown: string[] = [];
  for (const [offlineNode, guests] of byNode) {
    const amount = countOf(guests.length, 'guest');
    if (offlineNode) unknown.push(`${amount} on ${offlineNode}, which is unreachable`);
    else unknown.push(`${amount} that cannot be read`);
  }
  if (skipped > 0) unknown.push(`${countOf(skipped, 'guest')} beyond those that were read`);
  for (const node of nodes) unknown.push(`others, since the addresses of ${node} cannot be read`);
  if (unknown.length === 0) return [];
  return [
    {
      label: 'Not checked',
      value: `whether it is the gateway of ${unknown.join(', or of ')}`,
      stands: 'among-dangers',
    },
  ];
}
