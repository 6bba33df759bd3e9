import { expect, test } from 'vitest';
import type { ChangeCommand } from '../../../../src/core/commands/command.ts';
import { commandNamed, defaults } from '../../../support/commands/call-command.ts';
import { fourNodes, withNodesOff } from '../../../support/commands/fake-cluster-reader.ts';
import {
  all,
  contextOf,
  type Given,
  guest,
  hidden,
  inContext,
  scenarioWith,
  unanswered,
  world,
} from '../../../support/commands/scenario.ts';
import { danger, inRange, interfaces, SAFE, TYPED, withIpv6 } from './network-cases.ts';
import {
  answers,
  type Context,
  cards,
  config,
  createOnOvh1,
  expectDecision,
  leases,
  planContainer,
  planNewbie,
  type Row,
  type Typed,
  text,
} from './scenario.ts';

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

test('a gateway outside the network is said on the card', async () => {
  const plan = await planNewbie({}, fourNodes(), {
    defaults: { ...defaults, ct: { ...defaults.ct, gateway: '10.0.0.1' } },
  });
  const card = (commandNamed('ct create') as ChangeCommand).preview(plan);
  expect(card.details).toContain('10.1.0.100/24 on vmbr0, gateway 10.0.0.1');
  expect(plan.risks).toContainEqual({
    code: 'gateway-outside',
    says: 'Gateway 10.0.0.1 is outside 10.1.0.100/24: it works only where the network routes it on-link.',
  });
});

test('guests of a dead node may hold the address, which is a risk people see', async () => {
  const world = withNodesOff(fourNodes(), 'ovh2');
  const codes = (await planNewbie({}, world)).risks.map((risk) => risk.code);
  expect(codes).toEqual(['addresses-unread:ovh2', 'quorum-margin-0']);
});

const MAC = 'BC:24:11:00:02:00';
const hasAgent = all(cards(200, { mac: MAC, ip: undefined }), guest(200, { hasAgent: true }));
const reports = (ip: string) =>
  all(hasAgent, answers({ vmInterfaces: async () => [{ name: 'eth0', mac: MAC, addresses: [`${ip}/24`] }] }));

const DEAD = [190, 191, 192, 193];
/** Their agents never answer, and the cluster lists them before VM 200. */
const behindDeadAgents = all(
  ...[...DEAD, 200].map((vmid) => guest(vmid, { type: 'qemu', node: 'ovh1', status: 'running', hasAgent: true })),
  inContext(({ everything }) => {
    const asked: number[] = [];
    const vmInterfaces: typeof everything.vmInterfaces = async (vm) => {
      asked.push(vm.vmid);
      // The time is up after the first two.
      return asked.length <= 2 && !DEAD.includes(vm.vmid) ? everything.vmInterfaces(vm) : [];
    };
    return { everything: { ...everything, vmInterfaces }, silentAgents: () => DEAD };
  }),
);

// biome-ignore format: this is a table
test.each<[string, Typed, string, RegExp | undefined, ...Given[]]>([
  ['skips the number that gives it', {}, '10.1.0.101/24', undefined, reports('10.1.0.100')],
  ['skips it in a range', {}, '10.1.0.51/24', undefined, inRange, reports('10.1.0.50')],
  ['warns if it was typed', TYPED, '10.1.0.50/24', /^VM 200 win already uses 10.1.0.50/, reports('10.1.0.50')],
  ['warns if its number was typed', { vmid: '100' }, '10.1.0.100/24', /already uses/, reports('10.1.0.100')],
  ['does not name a hidden VM', TYPED, '10.1.0.50/24', /^A running VM already/, reports('10.1.0.50'), hidden(200)],
  ['does not ask a stopped VM', {}, '10.1.0.100/24', undefined, reports('10.1.0.100'), guest(200, { status: 'stopped' })],
  ['asks a live agent before dead ones', {}, '10.1.0.101/24', undefined, reports('10.1.0.100'), behindDeadAgents],
  ['goes on without an answer', {}, '10.1.0.100/24', undefined, hasAgent, unanswered('vmInterfaces')],
])('of an address that a guest agent reports, a new container %s', async (_, typed, address, says, ...given) => {
  const { intent, risks } = await planContainer({ node: 'ovh1', ...typed }, contextOf(scenarioWith(...given)) as Context);
  expect(intent.address).toBe(address);
  expect(risks.find(({ code }) => code === 'same-address')?.says).toEqual(says && expect.stringMatching(says));
});
