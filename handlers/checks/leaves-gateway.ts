import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { PlanRisk } from '../../src/core/plan.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { connectedCards, gatewaysOfCard } from './network/cards.ts';
import { nodeHasAddress, readNodeAddresses } from './network/neighbours.ts';

/** A guest whose gateway is its own node takes that address along, and then depends on a node that it is not on. */
export const leavesGatewayCheck = defineCheck({
  name: 'leaves-gateway',
  kinds: ['move'],
  async inspect(changes, context) {
    return { risks: (await Promise.all(changes.map((move) => leavingRisks(move, context)))).flat() };
  },
});

async function leavingRisks(
  { running, target, vmid }: ChangeOf<'move'>,
  context: CheckContext,
): Promise<readonly PlanRisk[]> {
  const guest = context.configured(vmid);
  if (!guest) return [];
  const gateways = connectedCards(guest).flatMap(gatewaysOfCard);
  if (gateways.length === 0) return [];
  const { node } = guest;
  // The check `gateway` names in one sentence all running guests that depend on a node that is emptied.
  if (running && context.changes.some((change) => change.kind === 'node-emptied' && change.node === node)) return [];
  const { addresses } = await readNodeAddresses(node, context);
  const onOldNode = gateways.filter((address) => addresses.includes(address));
  const isOnTarget = await Promise.all(onOldNode.map((address) => nodeHasAddress(target, address, context)));
  const leftBehind = onOldNode.filter((_, index) => !isOnTarget[index]);
  if (leftBehind.length === 0) return [];
  const says = `${capitalize(context.label(guest))} leaves ${node}, which is its GATEWAY (${leftBehind.join(', ')}). It then reaches other networks only through ${node}, or not at all.`;
  return [{ code: 'leaves-gateway', says, vmid }];
}
