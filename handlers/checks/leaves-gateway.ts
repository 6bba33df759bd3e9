import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Risk } from '../../src/core/plan.ts';
import { sentence } from '../../src/core/text/format.ts';
import { connected, gatewaysOn } from './parts/cards.ts';
import { addressesOfNode, hasAddress } from './parts/neighbours.ts';

/** A guest whose gateway is its own node takes that address along, and then depends on a node that it is not on. */
export const leavesGateway = defineCheck({
  name: 'leaves-gateway',
  kinds: ['move'],
  async look(changes, context) {
    return { risks: (await Promise.all(changes.map((move) => riskOf(move, context)))).flat() };
  },
});

async function riskOf({ running, target, vmid }: ChangeOf<'move'>, context: CheckContext): Promise<readonly Risk[]> {
  const guest = context.configured(vmid);
  const gateways = guest ? connected(guest).flatMap(gatewaysOn) : [];
  if (!guest || gateways.length === 0) return [];
  const { node } = guest;
  // The check `gateway` names in one sentence all running guests that depend on a node that is emptied.
  if (running && context.changes.some((change) => change.kind === 'node-emptied' && change.node === node)) return [];
  const { addresses } = await addressesOfNode(node, context);
  const own = gateways.filter((address) => addresses.includes(address));
  const there = await Promise.all(own.map((address) => hasAddress(target, address, context)));
  const left = own.filter((_, at) => !there[at]);
  if (left.length === 0) return [];
  const says = `${sentence(context.label(guest))} leaves ${node}, which is its GATEWAY (${left.join(', ')}). It then reaches other networks only through ${node}, or not at all.`;
  return [{ code: 'leaves-gateway', says, vmid }];
}
