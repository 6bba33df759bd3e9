import { test } from 'vitest';
import { addressRuleOf, gatewaysOfRule, meansNone, readAddressRule } from '../../../../src/core/site/address-rule.ts';
import { expectDecision, type Row, text } from '../../../handlers/ct/create/scenario.ts';

const rule = (family: 4 | 6) => (typed: string) => readAddressRule(typed, family);
const problem = (words: string | RegExp) => ({ problem: text(words), isNoAddress: undefined });
const NO_ADDRESS = { problem: text('must look like'), isNoAddress: true };
const RANGE = { kind: 'range', text: '10.0.0.5-10.0.0.19/24' };
const PATTERN = { kind: 'pattern', text: '10.0.0.{vmid}/24' };
const DHCP = { kind: 'dhcp', text: 'dhcp' };

// biome-ignore format: this is a table
test.each<Row<string>>([
  ['off means none', 'Off', { kind: 'none', text: 'none' }],
  ['a word that begins with no is no rule', 'nobody', NO_ADDRESS],
  ['a word that ends in no is no rule', 'piano', NO_ADDRESS],
  ...['DHCP', 'dhcp4', 'DHCPv4'].map((typed): Row<string> => [`${typed} is DHCP`, typed, DHCP]),
  ['the DHCP of the other family is refused', 'dhcp6', NO_ADDRESS],
  ['auto is refused', 'auto', problem('write dhcp')],
  ...['{VMID}', '{{ vmid }}', '<vmid>'].map((hole): Row<string> => [`${hole} stands for the vmid`, `10.0.0.${hole}/24`, PATTERN]),
  ['IPv6 is sent to its own setting', 'fd00::5/64', problem(/address6$/)],
  ['the prefix length is needed', '10.0.0.5', problem(/needs.*\/24/)],
  ['/8 is the shortest prefix', '10.0.0.5/8', { kind: 'pattern' }],
  ['/7 is too short', '10.0.0.5/7', problem('/8 to /32, such as /24')],
  ['/33 is too long', '10.0.0.5/33', problem('/8 to /32')],
  ['a range may have /8', '10.0.0.5-9/8', { kind: 'range' }],
  ['a range may not have /7', '10.0.0.5-9/7', problem('/8 to /32')],
  ['a range may not have /33', '10.0.0.5-9/33', problem('/8 to /32')],
  ['a range does not follow the vmid', '10.0.0.{vmid}-200/24', problem('not both')],
  ['a range has one prefix length', '10.0.0.5/24-9/25', problem('two prefix')],
  ['a range has two ends', '10.0.0.5-9-12/24', NO_ADDRESS],
  ['a range ends in an address', '10.0.0.5-256/24', NO_ADDRESS],
  ['a range may hold one address', '10.0.0.5-5/24', { kind: 'range' }],
  ['a range does not run backwards', '10.0.0.5-4/24', problem('smaller')],
  ['a range stays in its network', '10.0.0.5-1.9/24', problem('different networks')],
])('a rule for IPv4: %s', (_name, ...row) => expectDecision(rule(4), ...row));

test.each<Row<string>>(
  ['-19', '-.19', '-0.19', '  to  19', '..19', '...19', '…19', ' – 10.0.0.19', '/24-10.0.0.19'].map(
    (end): Row<string> => [`a range may end in "${end}"`, `10.0.0.5${end}/24`, RANGE],
  ),
)('a rule for IPv4: %s', (_name, ...row) => expectDecision(rule(4), ...row));

// biome-ignore format: this is a table
test.each<Row<string>>([
  ...['auto', 'SLAAC'].map((typed): Row<string> => [`${typed} is auto`, typed, { kind: 'auto', text: 'auto' }]),
  ['IPv4 is sent to its own setting', '10.0.0.5/24', problem(/address$/)],
  ['the prefix length is needed', 'fd00::5', problem('/64')],
  ['/129 is too long', 'fd00::5/129', problem('/128, such as /64')],
  ...['1ff', '::1ff', 'fd00::1ff'].map((end): Row<string> => [`a range may end in ${end}`, `fd00::100-${end}/64`, { text: 'fd00::100-fd00::1ff/64' }]),
  ['an end in full keeps all its groups', 'fd00::1-fd00::2:5/64', { text: 'fd00::1-fd00::2:5/64' }],
  ['a range does not end in IPv4', 'fd00::1-10.0.0.5/64', NO_ADDRESS],
])('a rule for IPv6: %s', (_name, ...row) => expectDecision(rule(6), ...row));

test('a word for none: it may have blanks around it', () => expectDecision(meansNone, ' no ', true));

test.each<Row<string | undefined>>([
  ['no setting gives no address', undefined, { kind: 'none' }],
  ['nonsense is left to fail as a pattern', 'soon', { kind: 'pattern', text: 'soon' }],
])('the rule of a setting: %s', (_name, ...row) =>
  expectDecision((setting: string | undefined) => addressRuleOf(setting, 4), ...row),
);

test.each<Row<Parameters<typeof gatewaysOfRule>[0]>>([
  ['none is no address', 'none', []],
  ['each node adds its own, in one spelling', { a: 'FD00:0::1', b: 'none', c: 'fd00::2' }, ['fd00::1', 'fd00::2']],
])('the gateways of a rule: %s', (_name, ...row) => expectDecision(gatewaysOfRule, ...row));
