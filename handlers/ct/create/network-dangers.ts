import type { Fact } from '../../../src/core/chat/card.ts';
import type { Subnet } from '../../../src/core/cluster/networks.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import {
  firstOfNetwork,
  formatIpAddress,
  formatIpNetwork,
  isLinkLocalIp,
  lastOfNetwork,
  parseIpAddress,
  parseIpInNetwork,
} from '../../../src/core/network/ip-addresses.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { listAtMost } from '../../../src/core/text/format.ts';
import { attempt } from '../../cluster/reading/attempt.ts';
import { type GuestAddress, isInSameNetwork } from '../../guest/address.ts';
import { type TakenAddresses, withoutReadForApproval } from '../../guest/taken-addresses.ts';
import { tokenHasPrivilege } from '../../operations/token-rights.ts';
import { ADDRESS_KEYS, type ChosenAddress, type ContainerNetwork, describeLink, fixedAddressesOf } from './network.ts';
import {
  findNeighbourCards,
  fixedSubnetsOf,
  type NeighbourCard,
  type NetworkReaders,
  type NodeLink,
  readConfiguredSubnets,
  readLeasedSubnets,
} from './networks-in-sight.ts';

/** A config that says nothing has this rule, which nobody chose for the site. */
const DEFAULT_RULE = '10.1.0.{vmid}/24';

interface Findings {
  readonly risks: readonly PlanDanger[];
  readonly observations: readonly Fact[];
}

export async function findNetworkDangers(
  network: ContainerNetwork,
  node: string,
  taken: TakenAddresses,
  context: PlanContext,
): Promise<Findings> {
  const families = [network.ipv4, network.ipv6];
  const link = { node, bridge: network.bridge, vlan: network.vlan };
  const fits = await Promise.all(families.map((chosen) => checkAddressFits(chosen, link, taken, context)));
  const risks = [...fits.flatMap((fit) => fit.risks), ...families.flatMap(gatewayDangers)];
  if (network.isElsewhere) {
    const says = `This guest will be on ${describeLink(network)}. New guests are usually on ${describeLink(context.defaults.ct)}.`;
    risks.push({ code: 'other-network', says });
  }
  const ips = fixedAddressesOf(network).map(({ ip }) => ip);
  const cidrs = fixedAddressesOf(network).map(({ cidr }) => cidr);
  for (const name of await withoutReadForApproval(taken.unread, cidrs, context)) {
    const says = `${name} is unreachable: one of its guests may already use ${ips.join(' or ')}.`;
    risks.push({ code: `addresses-unread:${name}`, says });
  }
  const onlyInterfaces = taken.unreadInterfaces.filter((other) => !taken.unread.includes(other));
  for (const name of await withoutReadForApproval(onlyInterfaces, cidrs, context)) {
    const says = `The interfaces of ${name} cannot be read: it may already use ${ips.join(' or ')}.`;
    risks.push({ code: `addresses-unread:${name}`, says });
  }
  risks.push(...(await reportedAddressDangers(ips, taken, context)), ...oldRouteDangers(ips, taken, context));
  const usesRange = families.some(({ rule }) => rule.kind === 'range');
  if (usesRange && !(await tokenHasPrivilege(context, 'VM.Audit', '/vms'))) {
    const says = `The bot's token does not see all guests: one of the others may already use ${ips.join(' or ')}.`;
    risks.push({ code: 'addresses-hidden', says });
  }
  return { risks, observations: fits.flatMap((fit) => fit.observations) };
}

/** Only a VM that the asker may see is named. */
async function reportedAddressDangers(
  ips: readonly string[],
  { reported }: TakenAddresses,
  { reader }: PlanContext,
): Promise<readonly PlanDanger[]> {
  const clashes = [...(reported ?? [])].filter(([ip]) => ips.includes(ip));
  if (clashes.length === 0) return [];
  const visible = new Set((await reader.guests()).map(({ vmid }) => vmid));
  const uses = clashes.map(
    ([ip, vm]) =>
      `${visible.has(vm.vmid) ? guestLabel(vm) : 'A running VM'} already uses ${ip}, as its guest agent reports.`,
  );
  return [{ code: 'same-address', says: `${uses.join(' ')} While both run, they take each other’s traffic.` }];
}

function oldRouteDangers(
  ips: readonly string[],
  { routed }: TakenAddresses,
  { previous }: PlanContext,
): readonly PlanDanger[] {
  if (!routed) return [];
  const sentences = ips.flatMap((ip) => {
    const found: string[] = [];
    if (routed.byJumpHost.has(ip)) found.push(`The jump host still leads to ${ip}, for access to another container.`);
    if (routed.byProxy.has(ip))
      found.push(`A web site of another container still leads to ${ip}, and would show this one.`);
    return found;
  });
  // A proxy that was read for the approval, and has only fallen silent since, is no reason to ask people again.
  const wasClear = previous?.risks.every(({ code }) => code !== 'address-still-routed');
  if (routed.isProxyUnread && !wasClear)
    sentences.push(`The web sites cannot be read: an old one may lead to ${ips.join(' or ')}.`);
  return sentences.length > 0 ? [{ code: 'address-still-routed', says: sentences.join(' ') }] : [];
}

function gatewayDangers({ fixed, gateway }: ChosenAddress): readonly PlanDanger[] {
  const router = parseIpAddress(gateway ?? '');
  if (!fixed || !gateway || isInSameNetwork(fixed, gateway)) return [];
  if (router?.family === 6 && isLinkLocalIp(router)) return [];
  const says = `Gateway ${gateway} is outside ${fixed.cidr}: it works only where the network routes it on-link.`;
  return [{ code: 'gateway-outside', says }];
}

/** A rule that somebody wrote is doubted only where other networks are in sight. The default is doubted until it is seen. */
export async function checkAddressFits(
  chosen: ChosenAddress,
  link: NodeLink,
  taken: TakenAddresses,
  context: NetworkReaders,
): Promise<Findings> {
  const { family, fixed, gateway, isTyped, rule } = chosen;
  const fine = { risks: [], observations: [] };
  if (!fixed) return fine;
  const isDefault = rule.text === DEFAULT_RULE && !isTyped;
  const neighbours = withoutOwnMistakes(findNeighbourCards(taken.guests, link), isDefault);
  const ofFamily = (subnets: readonly Subnet[]) =>
    subnets.filter(({ cidr }) => parseIpInNetwork(cidr)?.family === family);
  // Addresses that a provider routes one by one share no network, but their gateway.
  const isRouted = gateway !== undefined && !isInSameNetwork(fixed, gateway);
  const holds = (subnet: Subnet) => isInSameNetwork(subnet, fixed.ip) || (isRouted && subnet.gateway === gateway);
  const ofGuests = ofFamily(neighbours.flatMap(fixedSubnetsOf));
  if (ofGuests.some(holds)) return fine;
  const configured = await attempt(() => readConfiguredSubnets(link, context));
  if ('failed' in configured)
    return {
      risks: [],
      observations: [{ label: 'Not checked', value: `whether ${fixed.ip} fits: ${configured.failed}` }],
    };
  const inSight = [...ofGuests, ...ofFamily([...configured.value, ...(await readLeasedSubnets(neighbours, context))])];
  if (inSight.some(holds) || (inSight.length === 0 && !isDefault)) return fine;

  const visible = new Set((await context.reader.guests()).map(({ vmid }) => vmid));
  const shown = neighbours.filter(({ guest }) => visible.has(guest.vmid));
  const leased = await readLeasedSubnets(shown, context);
  const named = ofFamily([...shown.flatMap(fixedSubnetsOf), ...leased, ...configured.value]);
  const says = `${describeMisfit(fixed, link, named)} ${suggestRule(chosen, named, shown)}`;
  return {
    risks: [{ code: family === 4 ? 'address-fits-no-network' : 'address6-fits-no-network', says }],
    observations: [],
  };
}

/** Where people address their guests otherwise, the containers that the default has misplaced prove nothing. */
function withoutOwnMistakes(neighbours: readonly NeighbourCard[], isDefault: boolean): readonly NeighbourCard[] {
  const byHand = neighbours.filter(({ guest }) => !guest.isMadeByBascule);
  return isDefault && byHand.some(({ card }) => card.ip !== undefined) ? byHand : neighbours;
}

function describeMisfit({ cidr }: GuestAddress, link: NodeLink, subnets: readonly Subnet[]): string {
  const networks = new Set(subnets.flatMap((subnet) => parseIpInNetwork(subnet.cidr) ?? []).map(formatIpNetwork));
  const there = networks.size > 0 ? `, which has ${listAtMost([...networks], 3)}` : '';
  return `${cidr} fits no known network on ${describeLink(link)}${there}, so the guest may be unreachable.`;
}

function suggestRule(
  { family, isTyped }: ChosenAddress,
  subnets: readonly Subnet[],
  neighbours: readonly NeighbourCard[],
): string {
  const keys = ADDRESS_KEYS[family];
  if (isTyped) return `Check ${keys.address}:, bridge: and vlan:.`;
  const asking = family === 4 ? 'dhcp' : 'auto';
  const settings = neighbours.map(({ card }) => (family === 4 ? card.ip : card.ip6));
  const mostAsk = settings.filter((ip) => ip === asking).length >= settings.filter((ip) => ip?.includes('/')).length;
  const subnet = subnets.find(({ gateway }) => gateway !== undefined);
  const rule = !mostAsk && subnet && ruleForSubnet(subnet);
  let lines = `"${keys.address}: ${asking}", with no ${keys.gateway},`;
  if (rule) lines = `"${keys.address}: ${rule}" and "${keys.gateway}: ${subnet.gateway ?? 'none'}"`;
  return `An admin runs bascule init --changes, or writes ${lines} under house.ct in the config.`;
}

function ruleForSubnet({ cidr }: Subnet): string | undefined {
  const network = parseIpInNetwork(cidr);
  if (!network) return undefined;
  const { family, prefix } = network;
  const at = (value: bigint) => formatIpAddress({ family, value });
  if (family === 4 && prefix <= 24) return cidr.replace(/\d+\//, '{vmid}/');
  if (family === 6 && prefix <= 64) return `${at(firstOfNetwork(network))}{vmid}/${prefix}`;
  if (lastOfNetwork(network) - firstOfNetwork(network) < 3n) return undefined;
  return `${at(firstOfNetwork(network) + 1n)}-${at(lastOfNetwork(network) - 1n)}/${prefix}`;
}
