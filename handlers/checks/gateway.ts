import type { Fact } from '../../src/core/card.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest, GuestDetail } from '../../src/core/cluster.ts';
import type { Risk } from '../../src/core/plan.ts';
import { count, sentence } from '../../src/core/text/format.ts';
import { guestNames, type Named } from '../parts/guest-names.ts';
import { addressesOn, connected, gatewaysOn, onOneNetwork } from './parts/cards.ts';
import { INTERRUPTIONS, interruptedBy, mayInterrupt, onlyMoves } from './parts/interrupted.ts';
import { addressesOfNode, hasAddress, readNeighbours } from './parts/neighbours.ts';

/** So many guests are read at most. A gateway serves many, so a part of a large cluster mostly shows it. */
const MOST_FOR_NODE = 300;
const MOST_FOR_GUEST = 200;
/** So many are named. */
const SHOWN = 8;

/** A node or a guest may be the gateway of other guests, which are cut off while it is away. */
export const gateway = defineCheck({
  name: 'gateway',
  kinds: INTERRUPTIONS,
  concerns: mayInterrupt,
  async look(changes, context) {
    const { guests, nodes } = interruptedBy(changes, context);
    const routers = guests
      .flatMap(({ vmid }) => context.configured(vmid) ?? [])
      .filter((guest) => connected(guest).some((card) => addressesOn(card).length > 0));
    if (routers.length + nodes.length === 0) return {};
    const most = nodes.length > 0 ? MOST_FOR_NODE : MOST_FOR_GUEST;
    const [{ read, unreadable, skipped }, named, known] = await Promise.all([
      runningOn(context).then((running) => readNeighbours(running, most, context)),
      guestNames(context.reader),
      Promise.all(nodes.map((node) => addressesOfNode(node, context))),
    ]);
    const words = { named, sees: context.sees };
    const ofNodes = nodes.map(async (node) => riskOf(node, await usersOfNode(node, read, context), false, words));
    const ofGuests = routers.flatMap((router) =>
      riskOf(sentence(context.label(router)), usersOfGuest(router, read), onlyMoves(router.vmid, changes), words).map(
        (risk) => ({
          ...risk,
          vmid: router.vmid,
        }),
      ),
    );
    const unread = nodes.filter((_, at) => !known[at]?.whole);
    return {
      risks: [...(await Promise.all(ofNodes)).flat(), ...ofGuests],
      observations: await notChecked(unreadable, skipped, unread, context),
    };
  },
});

/** The guests that run on after this plan. Those on the node that it is about come first. */
async function runningOn({ changes, everything, plan }: CheckContext): Promise<readonly Guest[]> {
  const stopped = new Set(changes.flatMap((change) => (change.kind === 'stop' ? [change.vmid] : [])));
  const running = (await everything.guests()).filter(({ status, vmid }) => status !== 'stopped' && !stopped.has(vmid));
  const isNear = ({ node }: Guest) => node === plan.target.node;
  return [...running.filter(isNear), ...running.filter((guest) => !isNear(guest))];
}

interface Use {
  readonly guest: Guest;
  readonly address: string;
}

function usersOfGuest(router: GuestDetail, others: readonly GuestDetail[]): readonly Use[] {
  const offered = connected(router).flatMap((card) => addressesOn(card).map((address) => ({ card, address })));
  return others
    .filter(({ vmid }) => vmid !== router.vmid)
    .flatMap((guest) =>
      offered
        .filter(({ card, address }) =>
          connected(guest).some((own) => onOneNetwork(own, card) && gatewaysOn(own).includes(address)),
        )
        .map(({ address }) => ({ guest, address })),
    );
}

/** Each node may have the same address for its own guests, as with NAT. Then a guest uses that of the node that it is on. */
async function usersOfNode(
  node: string,
  others: readonly GuestDetail[],
  context: CheckContext,
): Promise<readonly Use[]> {
  const { addresses } = await addressesOfNode(node, context);
  const moves = new Map(context.changes.flatMap((one) => (one.kind === 'move' ? [[one.vmid, one] as const] : [])));
  const uses = others.flatMap((guest) =>
    connected(guest)
      .flatMap(gatewaysOn)
      .filter((address) => addresses.includes(address))
      .map((address) => ({ guest, address })),
  );
  const hasItsOwn = await Promise.all(
    uses.map(({ guest, address }) => {
      const on = moves.has(guest.vmid) ? moves.get(guest.vmid)?.target : guest.node;
      return on !== node && hasAddress(on, address, context);
    }),
  );
  return uses.filter((_, at) => !hasItsOwn[at]);
}

function riskOf(
  label: string,
  uses: readonly Use[],
  moves: boolean,
  { named, sees }: Pick<CheckContext, 'sees'> & { readonly named: Named },
): readonly Risk[] {
  if (uses.length === 0) return [];
  const guests = [...new Set(uses.map(({ guest }) => guest))].toSorted((a, b) => a.vmid - b.vmid);
  const addresses = [...new Set(uses.map(({ address }) => address))].join(', ');
  // Hidden guests are not counted.
  const who = guests.length === 1 && sees(guests[0]!.vmid) ? 'that guest reaches' : 'they reach';
  const says = `${label} is the GATEWAY (${addresses}) of ${named(guests, SHOWN)}. ${moves ? 'While it moves,' : 'Without it'} ${who} no other network.`;
  return [{ code: 'gateway', says }];
}

async function notChecked(
  unreadable: readonly Guest[],
  skipped: number,
  nodes: readonly string[],
  { reader }: CheckContext,
): Promise<readonly Fact[]> {
  const down = (await reader.nodes()).filter(({ online }) => !online).map(({ name }) => name);
  const byNode = Map.groupBy(unreadable, ({ node }) => (down.includes(node) ? node : undefined));
  const unknown = [
    ...[...byNode].map(([node, { length }]) =>
      node
        ? `${count(length, 'guest')} on ${node}, which is unreachable`
        : `${count(length, 'guest')} that cannot be read`,
    ),
    ...(skipped > 0 ? [`${count(skipped, 'guest')} beyond those that were read`] : []),
    ...nodes.map((node) => `others, since the addresses of ${node} cannot be read`),
  ];
  if (unknown.length === 0) return [];
  return [{ label: 'Not checked', value: `whether it is the gateway of ${unknown.join(', or of ')}` }];
}
