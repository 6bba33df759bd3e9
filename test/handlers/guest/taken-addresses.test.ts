import { test } from 'vitest';
import { readTakenAddresses } from '../../../handlers/guest/taken-addresses.ts';
import type { FailureKind } from '../../../src/core/failure.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { all, guest, manyGuests, off, unanswered, world } from '../../support/commands/scenario.ts';
import {
  answers,
  type Context,
  CRASHES,
  cards,
  crash,
  expectDecision,
  leases,
  type Row,
  refused,
} from '../ct/create/scenario.ts';
import { alone, byDhcp, tells } from './taken-cases.ts';

async function taken(how: 'quickly' | 'thoroughly', context: Context) {
  const read = await (how === 'quickly' ? readTakenAddresses(context) : readTakenAddresses(context, true));
  return {
    ...read,
    ips: [...read.byIp.keys()],
    shared: [...read.shared],
    ofNodes: [...read.ofNodes],
    gateways: [...read.gateways],
  };
}
const pending = answers({
  guestDetail: async (one) => ({
    ...(await fakeView(fourNodes()).guestDetail(one)),
    next: parseGuestSetup({ net0: 'name=eth0,ip=10.1.0.9/24' }),
  }),
  guestDetailFromConfig: (one) => fakeView(fourNodes()).guestDetail(one),
});
const unreadable = (kind: FailureKind) =>
  all(unanswered('guestDetail', undefined, kind), unanswered('guestDetailFromConfig', undefined, kind));

// biome-ignore format: this is a table
test.each<Row<'quickly' | 'thoroughly'>>([
  ['one that two guests have is shared', 'quickly', { shared: ['10.1.0.103'] }, cards(104, { ip: '10.1.0.103/24' })],
  ['a pending one counts in a thorough look', 'thoroughly', { ips: ['10.1.0.103', '10.1.0.9'] }, pending],
  ['a quick look leaves it out', 'quickly', { ips: ['10.1.0.103'] }, pending],
  ['a stopped guest has nothing pending', 'thoroughly', { ips: ['10.1.0.103'] }, pending, guest(103, { status: 'stopped' })],
  ['only the leased family is believed', 'quickly', { ips: ['10.1.0.7'] }, byDhcp],
  ...['auto', 'dhcp'].map((ip6): Row<'quickly' | 'thoroughly'> => [`ip6=${ip6} holds a lease`, 'thoroughly', { ips: ['fd00::7'] }, cards(103, { ip6 })]),
  ['a stopped container holds none', 'quickly', { ips: [] }, byDhcp, guest(103, { status: 'stopped' })],
  ['a VM tells none', 'quickly', { ips: [] }, byDhcp, guest(103, { type: 'qemu' })],
  ['a quick look does without a lease', 'quickly', { unread: [] }, byDhcp, unanswered('containerInterfaces')],
  ['a thorough look does not', 'thoroughly', { unread: ['ovh1'] }, byDhcp, unanswered('containerInterfaces')],
  ['a fixed address needs no lease', 'thoroughly', { unread: [] }, unanswered('containerInterfaces')],
  ['another node may tell their guests', 'quickly', { unread: [], ips: ['10.1.0.8'] }, off('ovh1'), manyGuests(10, { node: 'ovh2', networks: [] }), tells()],
  ['a guest that vanished is gone for a quick look', 'quickly', { unread: [], ips: [] }, unreadable('not-found')],
  ['it may have moved while its vmid is in use', 'thoroughly', { unread: ['ovh1'] }, unreadable('not-found')],
  ['it is gone once its vmid is free', 'thoroughly', { unread: [] }, unreadable('not-found'), answers({ vmidFree: async () => true })],
  ['a missing right is passed on', 'quickly', refused('no-privilege'), unreadable('no-privilege')],
  ['so is a bug', 'thoroughly', CRASHES, answers({ guestDetail: crash })],
])('the taken addresses: %s', (_name, input, expected, ...given) =>
  expectDecision(taken, input, expected, alone, leases('10.1.0.7/24', 'fd00::7/64'), ...given),
);

test('the taken addresses: both families count, in one spelling', () =>
  expectDecision(
    taken,
    'quickly',
    { ips: ['10.1.0.5', 'fd00::5'], gateways: ['fd00::1'], shared: [], unread: [], ofNodes: [] },
    alone,
    leases('10.1.0.7/24', 'fd00::7/64'),
    cards(103, { ip: '10.1.0.5/24', ip6: 'FD00:0::5/64', gateway6: 'FD00::1' }, { ip: '10.1.0.5/24' }),
  ));

test('the taken addresses: nodes that are off are not asked, and named in order', () =>
  expectDecision(
    taken,
    'thoroughly',
    { unread: ['ovh1', 'ovh2'], unreadInterfaces: ['ovh1', 'ovh2'] },
    alone,
    leases('10.1.0.7/24', 'fd00::7/64'),
    guest(101, { node: 'ovh2' }),
    off('ovh1', 'ovh2'),
    answers({ guestDetail: crash }),
  ));

test('the taken addresses: the cluster tells one address of each node', () =>
  expectDecision(
    taken,
    'quickly',
    { ofNodes: ['10.1.0.2'], unreadInterfaces: [] },
    alone,
    leases('10.1.0.7/24', 'fd00::7/64'),
    world({
      addresses: { ovh1: ['10.1.0.3'] },
      membership: { members: [{ name: 'ovh1', online: true, votes: 1, address: '10.1.0.2' }] },
    }),
  ));

test('the taken addresses: the nodes tell the others', () =>
  expectDecision(
    taken,
    'thoroughly',
    { ofNodes: ['10.1.0.3'], unreadInterfaces: ['ovh2'] },
    alone,
    leases('10.1.0.7/24', 'fd00::7/64'),
    world({ addresses: { ovh1: ['10.1.0.3'] } }),
    unanswered('membership'),
    unanswered('nodeAddresses', 'ovh2'),
  ));
