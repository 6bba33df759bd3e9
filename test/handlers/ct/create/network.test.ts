import { expect, test } from 'vitest';
import { bridges, DHCP, danger, inRange, SAFE, TYPED, withIpv6 } from './network-cases.ts';
import { config, createOnOvh1, expectDecision, having, type Row, refused } from './scenario.ts';

const net0 = (rest: string) => ({ 'sent net0': `name=eth0,bridge=${rest}` });
const waitsFor = (probe: Record<string, unknown>) => ({
  'step start': having({ settle: having({ probe: having(probe) }) }),
});

// biome-ignore format: this is a table
test.each<Row>([
  ['the config decides', {}, { ...net0('vmbr0,ip=10.1.0.100/24,gw=10.1.0.1'), ...SAFE, gateway: '10.1.0.1', gatewayInside: true, ...waitsFor({ families: [4] }) }],
  ['address6:auto needs no IPv4 address', { address: 'none', address6: 'auto' }, { ...net0('vmbr0,ip6=auto'), address: 'none', address6: 'auto', ...waitsFor({ families: [6] }) }],
  ['some address is needed', { address: 'none' }, refused('bad-input', 'no address at all')],
  ['both families follow the vmid', {}, { ...net0('vmbr0,ip=10.1.0.100/24,gw=10.1.0.1,ip6=fd00::100/64,gw6=fd00::1'), gateway6: 'fd00::1', ...SAFE }, withIpv6],
  ['the usual bridge keeps its tag in any spelling', { bridge: 'VMBR0' }, { bridge: 'vmbr0', vlan: 20 }, config({ vlan: 20 })],
  ['the exact spelling of a bridge wins', { ...DHCP, bridge: 'lan' }, { bridge: 'lan' }, bridges('LAN', 'lan')],
  ['vlan: and address: put one container elsewhere', { ...DHCP, vlan: '30' }, { 'sent net0': expect.stringMatching(/(?=.*ip=dhcp).*tag=30/) }, config({ vlan: 20 })],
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
