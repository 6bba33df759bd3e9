import { test } from 'vitest';
import { requireLinkOn } from '../../../../handlers/ct/create/link.ts';
import { resolveNetworkRequest } from '../../../../handlers/ct/create/network-request.ts';
import type { NodeInterface } from '../../../../src/core/cluster/networks.ts';
import type { WebSites } from '../../../../src/core/node-program/nodes.ts';
import { formatStamp } from '../../../../src/core/plans/plan.ts';
import type { Defaults } from '../../../../src/core/site/house-rules.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { grantEntry, queueEntry } from '../../../support/commands/fake-access.ts';
import { NOW } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeGrant } from '../../../support/commands/fake-grants.ts';
import { all, type Given, guest, hidden, off, ssh, unanswered, world } from '../../../support/commands/scenario.ts';
import {
  answers,
  approved,
  type Context,
  cards,
  config,
  createOnOvh1,
  expectDecision,
  having,
  house,
  leases,
  type Row,
  records,
  refused,
  reserved,
  right,
  text,
} from './scenario.ts';

const net0 = (rest: string) => ({ 'sent net0': `name=eth0,bridge=${rest}` });
const bridges = (...ovh1: string[]) => world({ bridges: { ovh1 } });
const interfaces = (...list: readonly Partial<NodeInterface>[]) =>
  answers({ nodeInterfaces: async () => list.map((one) => ({ name: 'vmbr0', subnets: [], ...one })) });
const withIpv6 = config({ address6: 'fd00::{vmid}/64', gateway6: 'fd00::1' });
const inRange = config({ address: '10.1.0.50-52/24' });
const waitsFor = (probe: Record<string, unknown>) => ({
  'step start': having({ settle: having({ probe: having(probe) }) }),
});
const DHCP = { address: 'dhcp' };
const TYPED = { address: '10.1.0.50' };
const SAFE = { risks: [] };
const danger = (...words: readonly (string | RegExp)[]) => ({ risks: [text(...words)] });

// biome-ignore format: this is a table
test.each<Row>([
  ['the config decides', {}, { ...net0('vmbr0,ip=10.1.0.100/24,gw=10.1.0.1'), ...SAFE, gateway: '10.1.0.1', gatewayInside: true, ...waitsFor({ kind: 'guest-running' }) }],
  ['IPv6 may stand alone', { address: 'none', address6: 'auto' }, { ...net0('vmbr0,ip6=auto'), address: 'none', address6: 'auto', ...waitsFor({ families: [6] }) }],
  ['some address is needed', { address: 'none' }, refused('bad-input', 'no address at all')],
  ['both families follow the vmid', {}, { ...net0('vmbr0,ip=10.1.0.100/24,gw=10.1.0.1,ip6=fd00::100/64,gw6=fd00::1'), gateway6: 'fd00::1', ...SAFE }, withIpv6],
  ['the usual bridge keeps its tag in any spelling', { bridge: 'VMBR0' }, { bridge: 'vmbr0', vlan: 20 }, config({ vlan: 20 })],
  ['the exact spelling of a bridge wins', { ...DHCP, bridge: 'lan' }, { bridge: 'lan' }, bridges('LAN', 'lan')],
  ['the tag can be taken off', { ...DHCP, vlan: 'none' }, { ...net0('vmbr0,ip=dhcp'), ...danger('other-network') }, config({ vlan: 20 })],
  ['VLAN 1 is the untagged network', { vlan: '1' }, SAFE],
  ['the usual IPv4 does not go to another VLAN', { vlan: '20' }, refused('bad-input', 'are for vmbr0.', 'address:dhcp')],
  ['nor does the usual IPv6', { ...DHCP, vlan: '20' }, refused('bad-input', 'address6:none'), withIpv6],
  ['an address of the usual network is completed', TYPED, { ...net0('vmbr0,ip=10.1.0.50/24,gw=10.1.0.1'), ...SAFE }],
  ['so is one beside the range', { address: '10.1.0.7' }, { address: '10.1.0.7/24' }, inRange],
  ['a pattern in the usual network gets its gateway', { address: '10.1.0.{vmid}/16' }, { gateway: '10.1.0.1' }],
  ['a foreign IPv4 needs its prefix length', { address: '10.2.0.5' }, refused('bad-input', 'address:10.2.0.5/24')],
  ['a foreign IPv6 needs its prefix length', { address6: 'fd00::5' }, refused('bad-input', 'address6:fd00::5/64')],
  ['a foreign IPv4 needs a gateway', { address: '10.2.0.5/24' }, refused('bad-input', 'knows no gateway')],
  ['a foreign IPv6 needs none', { address6: 'fd01::5/64' }, { address6: 'fd01::5/64', gateway6: undefined }, withIpv6],
  ['the gateway can be left out', { gateway: 'none' }, { ...net0('vmbr0,ip=10.1.0.100/24'), gatewayInside: true, ...SAFE }],
  ['DHCP takes no gateway', { ...DHCP, gateway: '10.1.0.1' }, refused('bad-input', 'needs a fixed address')],
  ['DHCP agrees with gateway:none', { ...DHCP, gateway: 'none' }, DHCP],
  ['each node may have its gateway', {}, { gateway: '10.1.0.9' }, config({ gateway: { ovh2: '10.1.0.8', OVH1: '10.1.0.9' } })],
  ['a node without one is refused', {}, refused('not-found', 'no gateway for ovh1'), config({ gateway: { ovh2: '10.1.0.8' } })],
  ['a gateway outside is a danger', { gateway: '10.9.0.1' }, { gatewayInside: false, ...danger('gateway-outside') }],
  ['so is a link-local one in IPv4', {}, danger('gateway-outside'), config({ gateway: '169.254.0.1' })],
  ['so is one outside in IPv6', { gateway6: 'fd09::1' }, danger('gateway-outside'), withIpv6],
  ['a link-local one is normal in IPv6', { gateway6: 'fe80::1' }, SAFE, withIpv6],
  ['a mistyped bridge gets the choices', { ...DHCP, bridge: 'lan' }, refused('not-found', /one of bridge:vmbr0$/), right('SDN.Use')],
  ['a missing default blames the config', {}, refused('not-found', 'bridge:lan', 'house.ct.bridge', '[unfit-default]'), bridges('lan'), right('SDN.Use')],
  ['without bridges only another node helps', {}, refused('not-found', 'choose another node'), bridges(), right('SDN.Audit')],
  ['the token must be allowed to use the bridge', {}, refused('no-privilege', 'SDN.Use'), right('SDN.Audit')],
  ['the bridge must take the tag', { ...DHCP, vlan: '20' }, refused('conflict', 'vlan:none'), interfaces({ type: 'bridge', ports: [] })],
])('the network card: %s', (_name, ...row) => expectDecision(createOnOvh1, ...row));

test('the network card: DHCP has no gateway, and is waited for', () =>
  expectDecision(createOnOvh1, DHCP, {
    ...net0('vmbr0,ip=dhcp'),
    gateway: 'none',
    gatewayInside: true,
    ...waitsFor({ kind: 'ct-addressed', card: 'eth0', families: [4], seconds: 30 }),
  }));

test('the network card: another bridge does not get that tag', () =>
  expectDecision(
    createOnOvh1,
    { ...DHCP, bridge: 'lan' },
    { ...net0('LAN,ip=dhcp'), ...danger('other-network', 'on LAN.', 'vmbr0, VLAN 20') },
    config({ vlan: 20 }),
    bridges('vmbr0', 'LAN'),
  ));

const linkDangers = async (vlan: number | undefined, context: Context) => {
  const request = resolveNetworkRequest({}, { ...context.defaults.ct, vlan }, 'Not done');
  return (await requireLinkOn('ovh1', request, context, 'Not done')).risks.map(({ code }) => code);
};

// biome-ignore format: this is a table
test.each<Row<number | undefined>>([
  ['a bridge that cannot be read may not take it', 20, ['vlan-unknown'], unanswered('nodeInterfaces')],
  ['without a tag there are none', undefined, [], unanswered('nodeInterfaces'), unanswered('bridges'), right('SDN.Use')],
  ['a node that is off tells none', 20, [], off('ovh1')],
])('the dangers of a tag: %s', (_name, ...row) => expectDecision(linkDangers, ...row));

const at = (octet: number) => ({ address: `10.1.0.${octet}/24` });
const viaJump = (more: Partial<Grant> = {}) =>
  fakeGrant(103, { jump: { node: 'ovh1', account: 'jump', address: '10.1.0.50' }, ...more });
const jumpLeadsThere = records(grantEntry(viaJump()));
const proxy = house({ proxy: { vmid: 103 } as Defaults['proxy'] });
const siteLeadsThere = all(
  world({ backupJobs: [] }),
  proxy,
  ssh({ webSites: async () => ({ sites: [{ address: '10.1.0.50' }] }) as unknown as WebSites }),
);
const nodeHasIt = world({ addresses: { ovh2: ['10.1.0.50'] } });
const silentOvh2 = all(unanswered('guestDetail', 117), unanswered('guestDetailFromConfig', 117));

// biome-ignore format: this is a table
test.each<Row>([
  ['the first is taken and reserved', { replicate: 'no' }, { ...at(50), ...SAFE, reserves: ['vmid/off/100', 'address/off/10.1.0.50', 'hostname/off/newbie'] }],
  ['those of guests and requests are passed over', {}, at(52), cards(110, { ip: '10.1.0.50/24' }), reserved('address/off/10.1.0.51')],
  ['so is that of a node', {}, at(51), nodeHasIt],
  ['so is the gateway of a guest', {}, at(51), cards(110, { gateway: '10.1.0.50' })],
  ['so is the typed gateway', { gateway: '10.1.0.50' }, at(51)],
  ['so is the gateway of the config', { gateway: 'none' }, at(51), config({ gateway: '10.1.0.50' })],
  ['so is the address of the network', { address: '10.1.0.0-9/24' }, at(2)],
  ['so is one to which the jump host leads', {}, at(51), jumpLeadsThere],
  ['also beside an IPv6 that follows the vmid', {}, at(51), jumpLeadsThere, withIpv6],
  ['also for access that is queued', {}, at(51), records(queueEntry('grant', viaJump()))],
  ['so is one to which a web site leads', {}, at(51), siteLeadsThere],
  ['access in another cluster holds none', {}, at(50), records(grantEntry(viaJump({ cluster: 'lab' })))],
  ['access that has ended holds none', {}, at(50), records(grantEntry(viaJump({ until: formatStamp(NOW - 60_000) })))],
  ['access without a jump host holds none', {}, at(50), records(grantEntry(fakeGrant(103)))],
  ['the approved one stays', {}, at(52), approved(at(52))],
  ['unless it is above the range', {}, at(50), approved(at(53))],
  ['unless it is below the range', {}, at(50), approved(at(49))],
  ['unless it has been taken', {}, at(50), approved(at(52)), reserved('address/off/10.1.0.52')],
  ['a full range of the config needs an admin', {}, refused('conflict', 'house.ct.address'), config({ address: '10.1.0.103-103/24' })],
  ['a full typed range does not', { address: '10.1.0.103-103/24' }, refused('conflict', 'wider range')],
  ['none is known to be free while guests are unread', {}, refused('unavailable', 'Guests on ovh2'), silentOvh2],
  ['unless they were read for its approval', {}, { ...at(50), ...SAFE }, silentOvh2, approved(at(50))],
  ['the approval of another address does not count', {}, refused('unavailable'), silentOvh2, approved(at(49))],
  ['a token that sees only some guests is a danger', {}, danger('addresses-hidden', '10.1.0.50'), world({ permissions: { '/': ['VM.Replicate'] } })],
  ['VM.Audit on /vms sees all', { replicate: 'no' }, SAFE, world({ permissions: { '/vms': ['VM.Audit'] } })],
])('an address from the range .50 to .52: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, inRange, ...given),
);

const knewOf = (...nodes: string[]) =>
  approved(at(100), { risks: nodes.map((name) => ({ code: `addresses-unread:${name}` as const, says: '' })) });

// biome-ignore format: this is a table
test.each<Row>([
  ['its owner is named', at(103), refused('conflict', 'guest 103', 'name another one')],
  ['a hidden owner is not', at(103), refused('conflict', 'another guest'), hidden(103)],
  ['it cannot be its own gateway', { ...TYPED, gateway: '10.1.0.50' }, refused('conflict', 'is the gateway')],
  ['nor that of others', { ...at(1), gateway: 'none' }, refused('conflict', 'is the gateway')],
  ['nor that of a node', TYPED, refused('conflict', 'by a node'), nodeHasIt],
  ['nor that of a request', TYPED, refused('conflict', '10.1.0.50'), reserved('address/off/10.1.0.50')],
  ['nor the broadcast address', { address: '10.1.0.255' }, refused('bad-input', 'broadcast')],
  ['a taken one in the config leaves no number', {}, refused('conflict', 'No number'), config(at(103))],
  ['a typed pattern chooses the vmid', { address: '10.1.0.{vmid}/24' }, { vmid: 101 }, reserved('address/off/10.1.0.100')],
  ['an old line on the jump host is a danger', TYPED, danger('address-still-routed: The jump host', /container\.$/), jumpLeadsThere],
  ['so is an old web site', TYPED, danger('address-still-routed: A web site', /this one\.$/), siteLeadsThere],
  ['so are unread web sites', TYPED, danger('address-still-routed: The web sites cannot'), proxy],
  ['they do not matter where it follows the vmid', {}, SAFE, proxy, world({ permissions: { '/': ['VM.Replicate'] } })],
  ['a node that is off is one danger', TYPED, danger('addresses-unread:ovh2', 'guests', '10.1.0.50'), off('ovh2')],
  ['one without guests may have it itself', TYPED, danger('addresses-unread:ovh4', 'interfaces'), off('ovh4')],
  ['neither matters with DHCP', DHCP, SAFE, off('ovh2')],
  ['silence since the approval is no new danger', {}, SAFE, silentOvh2, knewOf('ovh4')],
  ['a danger that was approved stays', {}, danger('addresses-unread:ovh2'), silentOvh2, knewOf('ovh4', 'ovh2')],
  ['a node that has left since is a new one', {}, danger('addresses-unread:ovh2'), off('ovh2'), knewOf()],
  ['so is silence with a second, new address', {}, danger('addresses-unread:ovh2'), silentOvh2, knewOf(), withIpv6],
])('one given address: %s', (_name, ...row) => expectDecision(createOnOvh1, ...row));

const misfit = (...words: readonly (string | RegExp)[]) => danger('address-fits-no-network', ...words);
const LAN = { ip: '192.168.1.20/24', gateway: '192.168.1.1' };
const HERE = [{ cidr: '10.1.0.2/24' }];
const lan = cards(120, LAN);
const asking = (vmid: number) => all(cards(vmid, { ip: 'dhcp' }), guest(vmid, { status: 'running' }));
const ours = guest(121, { description: 'Made for alice by Bascule' });
const tagged = config({ vlan: 20 });
const onlyIpv6 = all(config({ address: 'none' }), withIpv6);
const vnet = answers({ vnetSubnets: async () => HERE });
const ROUTED = { address: '203.0.113.5/32', gateway: '198.51.100.1' };
const five = (each: (vmid: number) => Given) => all(...[110, 111, 112, 113, 114].map(each));
const only120HasLease = all(
  asking(120),
  answers({
    containerInterfaces: async ({ vmid }) => (vmid === 120 ? [{ name: 'eth0', addresses: ['10.1.0.7/24'] }] : []),
  }),
);

// biome-ignore format: this is a table
test.each<Row>([
  ['the default is doubted until it is seen', {}, { ...misfit('on vmbr0, so', '"address: dhcp"'), facts: [text('Free'), text('Memory')] }],
  ['a written rule is believed', {}, SAFE, config({ address: '10.1.0.{vmid}/16' })],
  ['so is the default when it is typed', { address: '10.1.0.{vmid}/24' }, SAFE],
  ['a typed address is doubted beside another network', TYPED, misfit('has 192.168.1.0/24,', 'Check address:'), lan],
  ['one neighbour in its network is enough', {}, { ...SAFE, facts: [text('Free'), text('Memory')] }, lan, guest(121), unanswered('nodeInterfaces')],
  ['one on another bridge is not', {}, misfit(), cards(120, { ip: '10.1.0.7/24', bridge: 'lan' })],
  ['nor is one that the default has misplaced', {}, misfit(), lan, ours, cards(122, {})],
  ['that one counts where nobody addresses guests by hand', {}, SAFE, ours, cards(122, {})],
  ['it also counts for a typed address', TYPED, SAFE, lan, ours],
  ['a lease shows the network', {}, SAFE, lan, asking(121), leases('10.1.0.7/24')],
  ['an unread lease shows nothing', {}, misfit('vmbr0, so'), asking(121), unanswered('containerInterfaces')],
  ['only five leases are read', {}, misfit(), five(asking), only120HasLease],
  ['stopped containers are not among the five', {}, SAFE, five((vmid) => cards(vmid, { ip: 'dhcp' })), only120HasLease],
  ['nor are VMs', {}, SAFE, five((vmid) => all(asking(vmid), guest(vmid, { type: 'qemu' }))), only120HasLease],
  ['nor are fixed addresses', {}, SAFE, five((vmid) => all(asking(vmid), cards(vmid, LAN))), only120HasLease],
  ['the address of the node shows it', {}, SAFE, interfaces({ subnets: HERE })],
  ['but not on another interface', {}, misfit(), interfaces({ name: 'lan', subnets: HERE })],
  ['and not for a VLAN', {}, misfit(), tagged, interfaces({ subnets: HERE })],
  ['the bridge of that VLAN shows it', {}, SAFE, tagged, interfaces({ name: 'vmbr0v20', subnets: HERE })],
  ['the subnet of a vnet shows it', {}, SAFE, vnet, interfaces({ type: 'vnet' })],
  ['but not for a VLAN in that vnet', {}, misfit(), vnet, tagged, interfaces({ type: 'vnet' })],
  ['a plain bridge has no such subnet', {}, misfit(), vnet],
  ['unread interfaces are said, and no misfit', {}, { ...SAFE, facts: [text('Free'), text('Memory'), text('Not checked', 'timeout')] }, unanswered('nodeInterfaces')],
  ['routed addresses fit by their gateway', ROUTED, danger('gateway-outside'), cards(120, { ...LAN, gateway: ROUTED.gateway })],
  ['but not by another', ROUTED, { risks: [text('fits-no-network'), text('gateway-outside')] }, lan],
  ['others do not fit by their gateway', {}, misfit(), cards(120, { ...LAN, gateway: '10.1.0.1' })],
  ['nor by having none', { gateway: 'none' }, misfit('"address: dhcp"'), cards(120, { ip: LAN.ip })],
  ['the network of a hidden guest is not named', {}, misfit('vmbr0, so', 'dhcp'), lan, hidden(120)],
  ['three networks are named', {}, misfit('10.4.0.0/24 and 1 more, so'), cards(120, ...[2, 3, 4, 5].map((net) => ({ ip: `10.${net}.0.9/24` })))],
  ['a /24 suggests the vmid', {}, misfit('"address: 192.168.1.{vmid}/24"', '"gateway: 192.168.1.1"'), cards(120, {}, { ip: '10.7.0.7/24' }, LAN)],
  ['a /30 suggests its two hosts', {}, misfit('192.168.1.21-192.168.1.22/30'), cards(120, { ...LAN, ip: '192.168.1.21/30' })],
  ['a /31 has no room', {}, misfit('"address: dhcp"'), cards(120, { ...LAN, ip: '192.168.1.21/31' })],
  ['DHCP is suggested where half use it', {}, misfit('"address: dhcp"'), lan, asking(121)],
  ['a /64 suggests the vmid', {}, danger('address6-fits-no-network', '"address6: fd07::{vmid}/64"'), onlyIpv6, cards(120, { ip6: 'fd07::a/64', gateway6: 'fd07::1' })],
  ['so does a /16 of IPv6', {}, danger('fd07::{vmid}/16'), onlyIpv6, cards(120, { ip6: 'fd07::a/16', gateway6: 'fd07::1' })],
  ['a /120 suggests a range', {}, danger('fd07::1-fd07::fe/120'), onlyIpv6, cards(120, { ip6: 'fd07::a/120', gateway6: 'fd07::1' })],
  ['SLAAC is suggested where half use it', {}, danger('"address6: auto"'), onlyIpv6, cards(120, { ip6: 'fd07::a/64', gateway6: 'fd07::1' }, { ip6: 'auto' })],
])('whether an address fits its bridge, in an empty cluster: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, world({ guests: [] }), interfaces({}), ...given),
);

test.each<Row>(
  (
    [
      ['vmbr0', 20, SAFE],
      ['eno1', 20, SAFE],
      ['eno2', 20, misfit()],
      ['vmbr0', 30, misfit()],
    ] as const
  ).map(
    ([parent, tag, expected]): Row => [
      `${parent}.${tag} ${expected === SAFE ? 'is' : 'is not'} VLAN 20 of vmbr0 with the port eno1`,
      {},
      expected,
      tagged,
      interfaces({ name: 'vlan', vlanOf: { parent, tag }, subnets: HERE }, { ports: ['eno1'] }),
    ],
  ),
)('whether an address fits its bridge, in an empty cluster: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, world({ guests: [] }), interfaces({}), ...given),
);
