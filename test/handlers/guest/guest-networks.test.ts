import { test } from 'vitest';
import { mayHoldLease, networkedGuestOf, readNetworksAtOnce } from '../../../handlers/guest/guest-networks.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { around, failure, guest, manyGuests, node, off, ssh } from '../../support/commands/scenario.ts';
import { type Context, expectDecision, having, type Row } from '../ct/create/scenario.ts';
import { alone, byDhcp, factsOf, TOLD, tells } from './taken-cases.ts';

const toldAmong = async (count: number, context: Context) =>
  (await readNetworksAtOnce((await context.everything.guests()).slice(0, count), context)).get(103);
const onlyFrom = (name: string, reachable = ['ovh1', 'ovh2', 'ovh3', 'ovh4']) =>
  around({
    nodes: fakeNodes(reachable, { systemFacts: async (asked) => (asked === name ? factsOf(TOLD) : failure()) }),
  });
const IS_TOLD = { vmid: 103 };
const ASKING = { now: { net0: 'name=eth0,ip=dhcp', net1: 'name=eth1' } };

// biome-ignore format: this is a table
test.each<Row<number>>([
  ['ten guests are left to the API', 10, undefined],
  ['eleven are asked at once', 11, { name: 'g103', networks: [having({ ip: '10.1.0.8/24' })], nextNetworks: undefined, isMadeByBascule: false }],
  ['it tells pending cards and the origin', 11, { nextNetworks: [having({ ip: '10.1.0.8/24' })], isMadeByBascule: true, copyOf: 110 }, tells({ next: TOLD.now, ours: true, copyOf: 110 })],
  ['a VM with that number is another guest', 11, undefined, tells({ type: 'qemu' })],
  ['a malformed answer tells nothing', 11, undefined, tells({ now: 7 })],
  ['nor does a program that lacks the question', 11, undefined, ssh({ systemFacts: async () => ({}) })],
  ['DHCP is told where the status is known', 11, IS_TOLD, tells(ASKING)],
  ['it is left to the API otherwise', 11, undefined, tells(ASKING), guest(103, { status: 'unknown' })],
  ['a fixed address needs no status', 11, IS_TOLD, guest(103, { status: 'unknown' })],
  ['nor does a VM', 11, IS_TOLD, tells({ ...ASKING, type: 'qemu' }), guest(103, { status: 'unknown', type: 'qemu' })],
  ['the second node stands in for the first', 11, IS_TOLD, onlyFrom('ovh2')],
  ['a third is not asked', 11, undefined, onlyFrom('ovh3')],
  ['unless one is off', 11, IS_TOLD, onlyFrom('ovh3'), off('ovh2')],
  ['unless one has no SSH access', 11, IS_TOLD, onlyFrom('ovh3', ['ovh2', 'ovh3'])],
  ['unless one has stopped reporting', 11, IS_TOLD, onlyFrom('ovh3'), node('ovh1', { isUnreported: true })],
])('what the node program tells of CT 103: %s', (_name, input, expected, ...given) =>
  expectDecision(toldAmong, input, expected, alone, manyGuests(10), tells(), ...given),
);

test.each<Row<number>>(
  ['hostname', 'name'].map(
    (key): Row<number> => [
      `its ${key} fills a gap in the list`,
      11,
      { name: 'web' },
      guest(103, { name: '' }),
      tells({ now: { [key]: 'web' } }),
    ],
  ),
)('what the node program tells of CT 103: %s', (_name, input, expected, ...given) =>
  expectDecision(toldAmong, input, expected, alone, manyGuests(10), tells(), ...given),
);

async function fromApi(parts: Partial<GuestDetail>, { reader }: Context) {
  const one = networkedGuestOf({ ...(await reader.guestDetail(await reader.findGuest('103'))), ...parts });
  return { ...one, mayHoldLease: mayHoldLease(one) };
}

// biome-ignore format: this is a table
test.each<Row<Partial<GuestDetail>>>([
  ['notes that only quote the bot are not its own', { description: 'Not Made for bob by Bascule' }, { isMadeByBascule: false }],
  ['a copy names its original', { description: 'CT 110 db as of today, restored for bob by Bascule' }, { copyOf: 110 }],
  ['a stopped container holds no lease', { status: 'stopped' }, { mayHoldLease: false }, byDhcp],
])('what the API tells of a guest: %s', (_name, ...row) => expectDecision(fromApi, ...row));
