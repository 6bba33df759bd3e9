import type { GuestDetail, NetworkCard } from '../../../core/cluster/cluster.ts';
import {
  formatIpAddress,
  formatIpNetwork,
  type IpFamily,
  type IpInNetwork,
  networkHolds,
  parseIpAddress,
  parseIpInNetwork,
} from '../../../core/network/ip-addresses.ts';
import { addressRuleOf, networkOfRule } from '../../../core/site/address-rule.ts';
import { countOf } from '../../../core/text/format.ts';
import { rankByCount, shareOfGuests } from './evidence.ts';
import type { HabitProposal, HabitProposer, SettledHabits, SiteSurvey, SurveyedNode } from './types.ts';

/** These proposals say which network a new container is in, and how it gets its addresses there. */

export const bridgeNamesOf = ({ nodes }: SiteSurvey): readonly string[] =>
  nodes.flatMap(({ bridges }) => bridges.map(({ name }) => name));

/** A new container gets one card, so of several the one counts by which a guest reaches other networks. */
const mainCardOf = ({ networks }: GuestDetail): NetworkCard | undefined =>
  networks.find(({ gateway, ip }) => gateway !== undefined || ip === 'dhcp') ?? networks[0];
const vlanOf = (card: NetworkCard | undefined): string => String(card?.tag ?? 'none');

const PRIVATE_IPV4 = /^(10\.|192\.168\.|172\.(1[6-9]|2\d|3[01])\.)/;

export const proposeBridge: HabitProposer = (site) => {
  const names = bridgeNamesOf(site);
  const guests = site.guests.filter(mainCardOf);
  const used = rankByCount(guests.map((guest) => mainCardOf(guest)?.bridge)).find(({ value }) => names.includes(value));
  if (used) return { value: used.value, evidence: shareOfGuests(used.count, guests) };
  const ranked = rankByCount(names);
  const [first] = ranked;
  if (!first) return undefined;
  if (ranked.length === 1) return { value: first.value, evidence: 'the only bridge' };
  // A rented server has its public address on one bridge, and its guests on another.
  const inPrivate = site.nodes
    .flatMap(({ bridges }) => bridges)
    .filter(({ cidrs }) => cidrs.some((cidr) => PRIVATE_IPV4.test(cidr)));
  const withRouter = inPrivate.filter(({ gateways }) => gateways.length > 0);
  const [lan] = rankByCount((withRouter.length > 0 ? withRouter : inPrivate).map(({ name }) => name));
  if (lan) return { value: lan.value, evidence: 'the private network of the nodes' };
  return { value: first.value, evidence: `on ${first.count} of ${countOf(site.nodes.length, 'node')}` };
};

export const proposeVlan: HabitProposer = (site, { bridge }) => {
  const guests = site.guests.filter((guest) => mainCardOf(guest)?.bridge === bridge);
  const [usual] = rankByCount(guests.map((guest) => vlanOf(mainCardOf(guest))));
  if (!usual) return { value: 'none', evidence: 'no guest to go by' };
  return { value: usual.value, evidence: `${shareOfGuests(usual.count, guests)} there` };
};

/** The guests in the chosen network. Of a VM without cloud-init, Proxmox does not know the addresses. */
function neighboursIn({ guests }: SiteSurvey, { bridge, vlan = 'none' }: SettledHabits): readonly GuestDetail[] {
  return guests.filter((guest) => {
    const card = mainCardOf(guest);
    if (!card || card.bridge !== bridge || vlanOf(card) !== vlan) return false;
    return guest.type === 'lxc' || card.ip !== undefined || card.ip6 !== undefined;
  });
}

function addressOf(guest: GuestDetail, family: IpFamily): string | undefined {
  const card = mainCardOf(guest);
  return family === 4 ? card?.ip : card?.ip6;
}

/** Returns `dhcp`, `auto`, `none`, a pattern such as `10.1.0.{vmid}/24`, or `fixed` for any other address. */
function addressHabitOf(guest: GuestDetail, family: IpFamily): string {
  const address = addressOf(guest, family) ?? '';
  if (address === 'dhcp' || address === 'auto') return address;
  if (!parseIpInNetwork(address)) return 'none';
  const [ip = '', prefix = ''] = address.toLowerCase().split('/');
  const separator = family === 4 ? '.' : ':';
  const parts = ip.split(separator);
  const at = parts.lastIndexOf(String(guest.vmid));
  // In 192.168.100.7, the 100 is the network and not guest 100.
  const isInHostPart = family === 6 ? at === parts.length - 1 : (at + 1) * 8 > Number(prefix);
  if (at < 0 || !isInHostPart) return 'fixed';
  return `${parts.with(at, '{vmid}').join(separator)}/${prefix}`;
}

function proposeAddressOf(family: IpFamily, neighbours: readonly GuestDetail[]): HabitProposal | undefined {
  if (neighbours.length === 0) return undefined;
  const ranked = rankByCount(neighbours.map((guest) => addressHabitOf(guest, family)));
  const fixed = neighbours.flatMap((guest) => parseIpInNetwork(addressOf(guest, family) ?? '') ?? []);
  const isPattern = (habit: string) => habit.includes('{vmid}');
  // An address that ends in the vmid may be chance, unless most fixed addresses do.
  const usual = ranked.find(({ value, count }) => !isPattern(value) || count * 2 > fixed.length);
  if (usual && usual.value !== 'fixed') {
    const isRule = isPattern(usual.value) || usual.count >= fixed.length;
    if (isRule) return { value: usual.value, evidence: `${shareOfGuests(usual.count, neighbours)} there` };
  }
  // The gaps between these addresses may belong to printers or to a DHCP server: only a person knows a free range.
  const served = ranked.find(({ value }) => value === 'dhcp' || value === 'auto');
  if (served)
    return {
      value: served.value,
      evidence: `${shareOfGuests(served.count, neighbours)} there; the fixed ones follow no rule`,
    };
  const evidence = `${shareOfGuests(fixed.length, neighbours)} there: ${describeSpan(fixed)}, by no rule`;
  return { evidence, example: exampleRangeAfter(fixed) };
}

/** This only shows what an answer looks like in that network. Nobody knows whether the range is free. */
function exampleRangeAfter(addresses: readonly IpInNetwork[]): string | undefined {
  const [highest] = addresses.toSorted((a, b) => Number(b.value - a.value));
  if (!highest) return undefined;
  const after = (distance: bigint) => ({ ...highest, value: highest.value + distance });
  // The address behind the range must be in the network too, or the range would end in the broadcast address.
  if (!networkHolds(highest, after(21n))) return undefined;
  return `${formatIpAddress(after(1n))}-${formatIpAddress(after(20n))}/${highest.prefix}`;
}

function describeSpan(addresses: readonly IpInNetwork[]): string {
  const sorted = addresses.toSorted((a, b) => Number(a.value - b.value));
  const ends = [sorted[0], sorted.at(-1)].filter((end) => end !== undefined);
  const texts = new Set(ends.map(formatIpAddress));
  return `${[...texts].join(' to ')} in ${ends.slice(0, 1).map(formatIpNetwork).join()}`;
}

export const proposeAddress: HabitProposer = (site, settled) => {
  const neighbours = neighboursIn(site, settled);
  const proposal = proposeAddressOf(4, neighbours);
  if (!proposal) return { value: 'dhcp', evidence: 'no address to go by; it needs a DHCP server there' };
  const hasIpv6 = proposeAddressOf(6, neighbours)?.value !== 'none';
  if (proposal.value === 'none' && !hasIpv6)
    return { value: 'dhcp', evidence: 'Proxmox knows no address of the guests there; it needs a DHCP server' };
  return proposal;
};

/** The addresses below those of the guests may belong to other devices, or to a DHCP server. */
export const proposeRange: HabitProposer = (site, settled) => {
  if (!settled.address?.includes('{vmid}')) return undefined;
  const following = neighboursIn(site, settled).filter((guest) => addressHabitOf(guest, 4) === settled.address);
  const first = Math.min(...following.map(({ vmid }) => vmid));
  if (first === 100 || first >= 254) return undefined;
  return { value: `${first}-254`, evidence: `${first} is the lowest with such an address` };
};

export const proposeAddress6: HabitProposer = (site, settled) => {
  const neighbours = neighboursIn(site, settled);
  let proposal = proposeAddressOf(6, neighbours) ?? { value: 'none', evidence: 'no address to go by' };
  const byNode = [...Map.groupBy(neighbours, ({ node }) => node).values()].map(
    (own) => proposeAddressOf(6, own)?.value,
  );
  if (new Set(byNode.filter((rule) => rule?.includes('{vmid}'))).size > 1)
    proposal = { evidence: 'the prefix differs between the nodes' };
  // IPv6 is worth an open question only where there is nothing else.
  if (settled.address !== 'none') return { ...proposal, value: proposal.value ?? 'none' };
  return proposal.value === 'none' ? { evidence: 'without IPv4, containers need it' } : proposal;
};

function isAddressIn(network: IpInNetwork, text: string | undefined): boolean {
  const address = parseIpAddress(text?.split('/')[0] ?? '');
  return address !== undefined && networkHolds(network, address);
}

/** The network in which a gateway is looked for, with the guests that have an address in it. */
interface GuestNetwork {
  readonly family: IpFamily;
  readonly network: IpInNetwork;
  readonly guests: readonly GuestDetail[];
  /** The chosen bridge as each node has it, by the node's name. */
  readonly bridges: ReadonlyMap<string, SurveyedNode['bridges'][number] | undefined>;
}

const gatewayOf = (guest: GuestDetail, family: IpFamily): string =>
  mainCardOf(guest)?.[family === 4 ? 'gateway' : 'gateway6'] ?? 'none';

function proposeGatewayOf(family: IpFamily, site: SiteSurvey, settled: SettledHabits): HabitProposal | undefined {
  const network = networkOfRule(addressRuleOf(family === 4 ? settled.address : settled.address6, family));
  if (!network) return undefined;
  const guests = neighboursIn(site, settled).filter((guest) => isAddressIn(network, addressOf(guest, family)));
  const bridges = new Map(
    site.nodes.map((node) => [node.name, node.bridges.find(({ name }) => name === settled.bridge)]),
  );
  const found = { family, network, guests, bridges };
  const [usual, other] = rankByCount(guests.map((guest) => gatewayOf(guest, family)));
  if (!usual) return proposeGatewayOfNodes(found);
  const byNode = other && (proposeOwnNode(found) ?? proposeGatewayPerNode(found));
  return byNode ?? { value: usual.value, evidence: `${shareOfGuests(usual.count, guests)} there` };
}

/** Without a guest to go by, the nodes' own router is the best guess. */
function proposeGatewayOfNodes({ network, bridges }: GuestNetwork): HabitProposal {
  const routers = [...bridges.values()].map((bridge) => bridge?.gateways.find((ip) => isAddressIn(network, ip)));
  const [router] = rankByCount(routers);
  if (router) return { value: router.value, evidence: 'the gateway of the nodes' };
  return { evidence: `nothing in ${formatIpNetwork(network)} to go by` };
}

/** Where each node routes for its own guests, a node without guests will do so too. */
function proposeOwnNode({ family, guests, bridges }: GuestNetwork): HabitProposal | undefined {
  const addressesOf = (node: string) => bridges.get(node)?.cidrs.map((cidr) => cidr.replace(/\/.*/, '')) ?? [];
  const viaOwnNode = guests.filter((guest) => addressesOf(guest.node).includes(gatewayOf(guest, family)));
  if (viaOwnNode.length * 2 <= guests.length) return undefined;
  const byNode = [...bridges.keys()].map(
    (node) => [node, addressesOf(node).find((ip) => parseIpAddress(ip)?.family === family)] as const,
  );
  return { value: formatByNode(byNode), evidence: `their own node in ${shareOfGuests(viaOwnNode.length, guests)}` };
}

/** This applies if all guests of a node share a gateway, and no two nodes have the same. */
function proposeGatewayPerNode({ family, guests }: GuestNetwork): HabitProposal | undefined {
  if (guests.some((guest) => gatewayOf(guest, family) === 'none')) return undefined;
  const perNode = [...Map.groupBy(guests, ({ node }) => node)].map(([node, own]) => ({
    node,
    used: rankByCount(own.map((guest) => gatewayOf(guest, family))),
  }));
  const agreesOnEachNode = perNode.every(({ used }) => used.length === 1);
  const isEachDifferent = new Set(perNode.map(({ used }) => used[0]?.value)).size === perNode.length;
  if (!agreesOnEachNode || !isEachDifferent) return undefined;
  const value = formatByNode(perNode.map(({ node, used }) => [node, used[0]?.value] as const));
  return { value, evidence: `by node, in ${shareOfGuests(guests.length, guests)}` };
}

const formatByNode = (gateways: readonly (readonly [string, string | undefined])[]): string =>
  gateways
    .flatMap(([node, gateway]) => (gateway === undefined ? [] : `${node}=${gateway}`))
    .sort()
    .join(', ');

export const proposeGateway: HabitProposer = (site, settled) => proposeGatewayOf(4, site, settled);
export const proposeGateway6: HabitProposer = (site, settled) => proposeGatewayOf(6, site, settled);

/** A container takes the DNS servers of its node, which another VLAN may not reach. */
export const proposeNameserver: HabitProposer = (site, settled) => {
  const vmids = new Set(neighboursIn(site, settled).map(({ vmid }) => vmid));
  const containers = site.newest.filter(({ vmid }) => vmids.has(vmid));
  const [usual] = rankByCount(containers.map(({ nameserver }) => nameserver));
  if (!usual || usual.count * 2 <= containers.length) return undefined;
  return { value: usual.value, evidence: `${usual.count} of ${countOf(containers.length, 'container')} there` };
};
