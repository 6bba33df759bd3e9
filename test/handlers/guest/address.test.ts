import { test } from 'vitest';
import { bareIp, deriveAddress, describeAddressMismatch, isInSameNetwork } from '../../../handlers/guest/address.ts';
import type { NetworkCard } from '../../../src/core/cluster/cluster.ts';
import { type Context, config, expectDecision, type Row, text } from '../ct/create/scenario.ts';

const problem = (words: string | RegExp) => ({ problem: text(words), isNoAddress: undefined });

// biome-ignore format: this is a table
test.each<Row<[string, number]>>([
  ['254 is the last in the last octet', ['10.0.0.{vmid}/16', 254], { cidr: '10.0.0.254/16', ip: '10.0.0.254', prefix: 16 }],
  ['255 is not, even in a wide network', ['10.0.0.{vmid}/16', 255], problem('1 to 254')],
  ['255 fits another octet', ['10.0.{vmid}.5/8', 255], { ip: '10.0.255.5' }],
  ['256 fits no octet', ['10.0.{vmid}.5/16', 256], problem('0 to 255')],
  ['9999 fits a group', ['fd00::{vmid}/128', 9999], { ip: 'fd00::9999' }],
  ['10000 does not', ['fd00::{vmid}/64', 10_000], problem('four digits')],
  ...['', '/33', '/24x'].map((end): Row<[string, number]> => [`"${end}" is no prefix length`, [`10.0.0.{vmid}${end}`, 100], problem('gives no address')]),
  ['/7 is too short', ['10.0.0.{vmid}/7', 100], problem('shortest')],
  ['the first of a /30 is the network', ['10.0.0.{vmid}/30', 100], problem('own address')],
  ['the last of a /30 is for broadcasts', ['10.0.0.{vmid}/30', 103], problem('broadcast')],
  ['a /31 has only hosts', ['10.0.0.{vmid}/31', 100], { ip: '10.0.0.100' }],
  ['so has a /32', ['10.0.0.{vmid}/32', 100], { ip: '10.0.0.100' }],
  ['the first of a /126 is the network', ['fd00::{vmid}/126', 100], problem('own address')],
  ['IPv6 has no broadcast address', ['fd00::{vmid}/126', 103], { ip: 'fd00::103' }],
  ['a /127 has only hosts', ['fd00::{vmid}/127', 100], { ip: 'fd00::100' }],
])('the address of a vmid: %s', (_name, ...row) =>
  expectDecision(([pattern, vmid]: [string, number]) => deriveAddress(pattern, vmid), ...row),
);

test.each<Row<[string, string]>>([
  ['dhcp is no network', ['dhcp', '10.0.0.1'], false],
  ['none is in no network', ['10.0.0.5/24', 'none'], false],
])('being in one network: %s', (_name, ...row) =>
  expectDecision(([cidr, ip]: [string, string]) => isInSameNetwork({ cidr }, ip), ...row),
);

test.each<Row<string | undefined>>([
  ['it loses its prefix length', '10.0.0.5/24', '10.0.0.5'],
  ...['dhcp', 'fd00::5/64', undefined].map((ip): Row<string | undefined> => [`${String(ip)} is none`, ip, undefined]),
])('the IPv4 of a card: %s', (_name, ...row) => expectDecision(bareIp, ...row));

const mismatch = (card: Partial<NetworkCard> | undefined, { defaults }: Context) =>
  describeAddressMismatch({ vmid: 120, networks: card ? [{ name: 'eth0', ...card }] : [] }, defaults.ct);
const inRange = config({ address: '10.1.0.5-9/24' });

// biome-ignore format: this is a table
test.each<Row<Partial<NetworkCard> | undefined>>([
  ['that of its vmid fits', { ip: '10.1.0.120/24' }, undefined],
  ['another differs', { ip: '10.1.0.7/24' }, text('10.1.0.7, not 10.1.0.120')],
  ['without a card nothing differs', undefined, undefined],
  ['DHCP is left alone', { ip: 'dhcp' }, undefined],
  ['IPv6 is free without a rule', { ip6: 'fd00::7/64' }, undefined],
  ['IPv6 is held to its rule', { ip6: 'fd00::7/64' }, text('not fd00::120'), config({ address6: 'fd00::{vmid}/64' })],
  ['a pattern that gives it no address asks nothing', { ip: '10.1.0.7/24' }, undefined, config({ address: '10.1.0.{vmid}/30' })],
  ['one below the range differs', { ip: '10.1.0.4/24' }, text('outside'), inRange],
  ['the first of the range fits', { ip: '10.1.0.5/24' }, undefined, inRange],
  ['the last of the range fits', { ip: '10.1.0.9/24' }, undefined, inRange],
  ['one above the range differs', { ip: '10.1.0.10/24' }, text('outside'), inRange],
  ['a fixed one differs from DHCP', { ip: '10.1.0.7/24' }, text('not dhcp'), config({ address: 'dhcp' })],
])('the address of CT 120 beside the config: %s', (_name, ...row) => expectDecision(mismatch, ...row));
