import { test } from 'vitest';
import type { WebSites } from '../../../src/core/node-program/nodes.ts';
import { formatStamp } from '../../../src/core/plans/plan.ts';
import type { Defaults } from '../../../src/core/site/house-rules.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { grantEntry, queueEntry } from '../../support/commands/fake-access.ts';
import { NOW } from '../../support/commands/fake-cluster-reader.ts';
import { fakeGrant } from '../../support/commands/fake-grants.ts';
import { all, hidden, off, ssh, unanswered, world } from '../../support/commands/scenario.ts';
import { DHCP, danger, inRange, SAFE, TYPED, withIpv6 } from '../ct/create/network-cases.ts';
import {
  approved,
  cards,
  config,
  createOnOvh1,
  expectDecision,
  house,
  type Row,
  records,
  refused,
  reserved,
} from '../ct/create/scenario.ts';

const at = (octet: number) => ({ address: `10.1.0.${octet}/24` });
const viaJump = (more: Partial<Grant> = {}) =>
  fakeGrant(103, { jump: { node: 'ovh1', account: 'jump', address: '10.1.0.50' }, ...more });
const jumpLeadsThere = records(grantEntry(viaJump()));
const proxy = house({ proxy: { vmid: 103 } as Defaults['proxy'] });
const siteLeadsTo = (address: string) =>
  all(
    world({ backupJobs: [] }),
    proxy,
    ssh({ webSites: async () => ({ sites: [{ address }] }) as unknown as WebSites }),
  );
const siteLeadsThere = siteLeadsTo('10.1.0.50');
const nodeHasIt = world({ addresses: { ovh2: ['10.1.0.50'] } });
const silentOvh2 = all(unanswered('guestDetail', 117), unanswered('guestDetailFromConfig', 117));

// biome-ignore format: this is a table
test.each<Row>([
  ['the first free address is taken and reserved', { replicate: 'no' }, { ...at(50), ...SAFE, reserves: ['vmid/off/100', 'address/off/10.1.0.50', 'hostname/off/newbie'] }],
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
  ['also where it follows the vmid', {}, danger('address-still-routed: The web sites cannot'), proxy],
  ['unless they were read for its approval', {}, SAFE, proxy, knewOf()],
  ['the default number skips the address of a web site', {}, { vmid: 101, ...SAFE }, siteLeadsTo('10.1.0.100')],
  ['a typed number gets it, with the danger', { vmid: '100' }, { vmid: 100, ...danger('address-still-routed: A web site') }, siteLeadsTo('10.1.0.100')],
  ['a node that is off is one danger', TYPED, danger('addresses-unread:ovh2', 'guests', '10.1.0.50'), off('ovh2')],
  ['one without guests may have it itself', TYPED, danger('addresses-unread:ovh4', 'interfaces'), off('ovh4')],
  ['neither matters with DHCP', DHCP, SAFE, off('ovh2')],
  ['silence since the approval is no new danger', {}, SAFE, silentOvh2, knewOf('ovh4')],
  ['a danger that was approved stays', {}, danger('addresses-unread:ovh2'), silentOvh2, knewOf('ovh4', 'ovh2')],
  ['a node that has left since is a new one', {}, danger('addresses-unread:ovh2'), off('ovh2'), knewOf()],
  ['so is silence with a second, new address', {}, danger('addresses-unread:ovh2'), silentOvh2, knewOf(), withIpv6],
])('one given address: %s', (_name, ...row) => expectDecision(createOnOvh1, ...row));
