import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, defineCheck } from '../../src/core/changes/check.ts';
import type { Guest } from '../../src/core/cluster/guests.ts';
import { canonicalIp } from '../../src/core/network/ip-addresses.ts';
import { connectedCards, gatewaysOfCard } from '../../src/core/network/network-cards.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { parseGuestSetup } from '../../src/core/pve/guest-config.ts';
import { gatewayOnNode, gatewaysOfRule } from '../../src/core/site/address-rule.ts';
import { capitalize } from '../../src/core/text/format.ts';
import { attempt } from '../cluster/reading/attempt.ts';
import { setupOfLostGuest } from '../guest/recover/guest-config.ts';
import { nodeHasAddress, readNodeAddresses } from './network/neighbours.ts';

/** A guest whose gateway is its own node takes that address along, and then depends on a node that it is not on. */
export const leavesGatewayCheck = defineCheck({
  name: 'leaves-gateway',
  kinds: ['move', 'recover', 'create'],
  concerns: (change) => change.kind !== 'create' || change.backup !== undefined,
  async inspect(changes, context) {
    const found = changes.map((change) => {
      if (change.kind === 'move') return leavingDangers(change, context);
      return change.kind === 'recover' ? recoveryDangers(change, context) : restoredCopyDangers(change, context);
    });
    return { risks: (await Promise.all(found)).flat() };
  },
});

/** A restored container is given the gateway of its backup, on whichever node it is put. */
async function restoredCopyDangers(
  { given, node, type, vmid }: ChangeOf<'create'>,
  context: CheckContext,
): Promise<readonly PlanDanger[]> {
  const gateways = parseGuestSetup(given).networks.flatMap(gatewaysOfCard);
  return otherGatewayDangers({ type, vmid }, gateways, node, context, 'The copy');
}

async function recoveryDangers(
  { from, target, vmid }: ChangeOf<'recover'>,
  context: CheckContext,
): Promise<readonly PlanDanger[]> {
  const guest = context.guest(vmid);
  if (!guest) return [];
  const label = capitalize(context.label(guest));
  const { ct } = context.defaults;
  // The node program does not report the settings of cloud-init, so only the config says what a VM may have.
  if (guest.type === 'qemu') {
    const sentences = [ct.gateway, ct.gateway6].flatMap((rule) => {
      const [old = 'none', wanted = 'none'] = [gatewayOnNode(rule, from), gatewayOnNode(rule, target)];
      if (old === 'none' || old === wanted) return [];
      return `Guests on ${from} use the gateway ${old}, and those on ${target} ${wanted}.`;
    });
    if (sentences.length === 0) return [];
    const says = `${sentences.join(' ')} ${label} keeps the one that it has, which cannot be read now. It may reach no other network until that is changed.`;
    return [{ code: 'leaves-gateway', says, vmid }];
  }
  const lost = await attempt(() => context.nodes.lostGuest(target, { vmid, type: guest.type, from }));
  // The check `can-run-there` says that its settings cannot be read.
  if ('failed' in lost) return [];
  const gateways = connectedCards(setupOfLostGuest(lost.value)).flatMap(gatewaysOfCard);
  if (gateways.length === 0) return [];
  const byConfig = otherGatewayDangers(guest, gateways, target, context, label);
  if (byConfig.length > 0) return byConfig;
  // Of a node that is off, only its address in the cluster is known.
  const { members } = await context.everything.membership();
  const address = canonicalIp(members.find(({ name }) => name === from)?.address);
  if (address === undefined || !gateways.includes(address)) return [];
  const says = `${label} keeps its gateway ${address}, which is ${from}. It reaches no other network while ${from} is off.`;
  return [{ code: 'leaves-gateway', says, vmid }];
}

async function leavingDangers(
  { running, target, vmid }: ChangeOf<'move'>,
  context: CheckContext,
): Promise<readonly PlanDanger[]> {
  const guest = context.configured(vmid);
  if (!guest) return [];
  const gateways = connectedCards(guest).flatMap(gatewaysOfCard);
  if (gateways.length === 0) return [];
  const { node } = guest;
  // The check `gateway` names in one sentence all running guests that depend on a node that is emptied.
  const isEmptied = context.changes.some((change) => change.kind === 'node-emptied' && change.node === node);
  const byConfig = otherGatewayDangers(guest, gateways, target, context, capitalize(context.label(guest)));
  if (byConfig.length > 0 || (running && isEmptied)) return byConfig;
  const { addresses } = await readNodeAddresses(node, context);
  const onOldNode = gateways.filter((address) => addresses.includes(address));
  const isOnTarget = await Promise.all(onOldNode.map((address) => nodeHasAddress(target, address, context)));
  const leftBehind = onOldNode.filter((_, index) => !isOnTarget[index]);
  if (leftBehind.length === 0) return [];
  const says = `${capitalize(context.label(guest))} leaves ${node}, which is its gateway (${leftBehind.join(', ')}). It then reaches other networks only through ${node}, or not at all.`;
  return [{ code: 'leaves-gateway', says, vmid }];
}

/** Where the config names a gateway for each node, a guest that moves keeps that of the node that it leaves. */
function otherGatewayDangers(
  guest: Pick<Guest, 'type' | 'vmid'>,
  inUse: readonly string[],
  target: string | undefined,
  { defaults: { ct } }: CheckContext,
  subject: string,
): readonly PlanDanger[] {
  const sentences = [ct.gateway, ct.gateway6].flatMap((rule) => {
    const own = gatewaysOfRule(rule).find((gateway) => inUse.includes(gateway));
    if (typeof rule !== 'object' || own === undefined) return [];
    const keeps = `${subject} keeps its gateway ${own}`;
    if (target === undefined)
      return Object.values(rule).every((gateway) => gateway === own)
        ? []
        : `${keeps}, and other nodes have other ones.`;
    const wanted = gatewayOnNode(rule, target) ?? 'none';
    if (wanted === own) return [];
    if (wanted === 'none') return `${keeps}, and the config names none for ${target}.`;
    return `${keeps}, but guests on ${target} use ${wanted}.`;
  });
  if (sentences.length === 0) return [];
  const where = guest.type === 'lxc' ? 'Network' : 'Cloud-Init';
  const says = `${sentences.join(' ')} It may reach no other network until that is changed in Proxmox, under ${where}.`;
  return [{ code: 'leaves-gateway', says, vmid: guest.vmid }];
}
