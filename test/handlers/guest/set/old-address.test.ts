import { expect, test } from 'vitest';
import type { Defaults } from '../../../../src/core/site/house-rules.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { defaults } from '../../../support/commands/call-command.ts';
import { expectPlan, type Row } from '../../../support/commands/command-cases.ts';
import { fakeGrant, withGrants } from '../../../support/commands/fake-grants.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import { all, around, type Given, ssh } from '../../../support/commands/scenario.ts';
import { codes, moved, NEW, net, OLD, plan, stopped, usual, V4, worldWith } from './cases.ts';

const config = (parts: Partial<Defaults>) => around({ defaults: { ...defaults, ...parts } });
const ct = (parts: Partial<Defaults['ct']>) => config({ ct: { ...defaults.ct, ...parts } });
const proxyIn = (vmid: number) =>
  config({ proxy: { vmid, template: { text: '', sha256: '', https: true }, addresses: [] } });
function sites(...targets: [address: string, guest?: number][]): Given {
  const common = { port: 80, marker: '', https: true, edited: false };
  const list = targets.map(([address, guest], index) => ({
    ...common,
    domain: `s${index}.example.org`,
    address,
    guest,
  }));
  return all(proxyIn(117), ssh({ webSites: async () => ({ sites: list, names: [] }) }));
}
function access(address: string, more: Partial<Grant> = {}): Given {
  const grant = fakeGrant(103, { jump: { node: 'ovh1', account: 'jump', address }, until: undefined, ...more });
  return around({ kept: withGrants([grant], []).kept });
}

// biome-ignore format: this is a table
test.each<Row>([
  ['offers to update a site of the old address', { dangers: ['sites-left'], result: { lines: [/^Address/, /s0.example.org/], offers: [{ options: { domain: 's0.example.org', vmid: '103', port: '80' } }] } }, sites([OLD, 103])],
  ['counts sites without a guest, and offers three', { result: { offers: [{}, {}, {}] } }, sites([OLD], [OLD], [OLD], [OLD])],
  ['takes an address to which its own site leads', { dangers: [] }, sites([NEW, 103])],
  ['warns of one to which another site leads', { dangers: ['address-still-routed'] }, sites([NEW, 110])],
  ['does not miss the sites of the stopped proxy itself', { dangers: expect.not.arrayContaining(['sites-unread']) }, proxyIn(103)],
  ['names who loses the way through the jump host', { risks: [{ code: 'jump-left', items: ['alice'] }] }, access(OLD)],
  ['takes an address to which its own access leads', { dangers: [] }, access(NEW)],
  ['warns of one to which other access leads', { dangers: ['address-still-routed'] }, access(NEW, { vmid: 110 })],
  ['ignores access in another cluster', { dangers: [] }, access(OLD, { cluster: 'lab' })],
  ['ignores access that has ended', { dangers: [] }, access(OLD, { until: '20260101T000000Z' })],
  ['ignores access without the jump host', { dangers: [] }, access(OLD, { jump: undefined })],
  ['warns if the guest is one of the DNS servers', { dangers: ['nameserver-left'] }, ct({ nameserver: `10.1.0.53 ${OLD}` })],
  ['does without a DNS server', { dangers: [] }, ct({ nameserver: undefined })],
])('set %s', (_name, expected, ...given) => expectPlan('set', expected, usual, net(V4), stopped, moved, ...given));

test('a change of address names what still leads to the old one, and says so if the proxy cannot be read', async () => {
  const site = { domain: 'a.example.org', guest: 103, address: '10.1.0.103', port: 80, marker: '', https: true };
  const sites = [site, { ...site, domain: 'b.example.org', guest: 110 }].map((one) => ({ ...one, edited: false }));
  const proxy = { vmid: 117, template: { text: '', sha256: '', https: true }, addresses: [] };
  const around = { defaults: { ...defaults, proxy, ct: { ...defaults.ct, nameserver: '10.1.0.103' } } };
  const nodes = fakeNodes(['ovh2'], { webSites: async () => ({ sites, names: [] }) });
  const made = await plan({ address: '10.1.0.240' }, worldWith(), { ...around, nodes });
  expect(made.risks.slice(0, 2)).toMatchObject([
    { code: 'sites-left', items: ['a.example.org'] },
    { code: 'nameserver-left' },
  ]);
  const value = 'DNS, firewalls and other guests may still use 10.1.0.103';
  expect(made.observations).toContainEqual({ label: 'Not checked', value, stands: 'among-dangers' });
  expect(codes(await plan({ address: '10.1.0.240' }, worldWith(), around))).toContain('sites-unread');
});
