import { expect, test } from 'vitest';
import { readSpareProspect } from '../../../../../handlers/guest/recover/on-spare/prospect.ts';
import type { NetworkCard } from '../../../../../src/core/cluster/cluster.ts';
import { card } from '../../../../support/commands/fake-cluster-reader.ts';
import {
  answering,
  arm,
  contextOf,
  type Given,
  guest,
  noBridge,
  node,
  scenarioWith,
  storage,
  unanswered,
  world,
} from '../../../../support/commands/scenario.ts';
import { AT_HOME, archived, CONTAINER, MAC, spare } from './lost-host.ts';

const read = (...given: Given[]) =>
  readSpareProspect(AT_HOME, 'prod', contextOf(scenarioWith(spare, ...given)).everything);

const ITS_CARD = { ...card('10.1.0.150/24'), mac: MAC };
const neighbour = (more: Partial<NetworkCard> = {}) =>
  guest(103, { networks: [{ ...card('10.1.0.150/16'), ...more }] });

// biome-ignore format: this is a table
test.each<[string, RegExp, ...Given[]]>([
  ['its number and address are free', /^$/],
  ['a guest that the token does not see has its number', /has its number/, answering({ vmidFree: async () => false })],
  ['a VM with its MAC address has its number', /has its number/, guest(150, { type: 'qemu', networks: [ITS_CARD] })],
  ['a container with another MAC address has its number', /has its number/, guest(150)],
  ['its stopped twin is there', /^$/, guest(150, { networks: [ITS_CARD] })],
  ['a running guest has its address', /its address 10.1.0.150$/, neighbour()],
  ['that guest has the address of its second card', /its address 10.1.0.150$/, neighbour(), archived(`${CONTAINER.replace('.0.150/', '.0.9/')}net1: name=eth1,bridge=vmbr0,ip=10.1.0.150/24\n`)],
  ['that guest is stopped', /^$/, neighbour(), guest(103, { status: 'stopped' })],
  ['that guest is unplugged', /^$/, neighbour({ linkDown: true })],
  ['that guest is on another bridge', /^$/, neighbour({ bridge: 'vmbr1' })],
  ['its own card is unplugged', /^$/, neighbour(), archived(CONTAINER.replace('/24', '/24,link_down=1'))],
  ['no node has a storage for its disks', /No active storage of ovh1/, storage('local-zfs', { active: false })],
  ['no node has its bridge', /vmbr0/, noBridge('ovh1', 'ovh2', 'ovh3', 'ovh4')],
  ['one node has its bridge', /^$/, noBridge('ovh1', 'ovh2', 'ovh3')],
  ['the datacenter enforces other numbers', /next-id/, world({ nextIdRule: { lower: 500, upper: 600, isUnique: false } })],
  ['that rule cannot be read', /^$/, unanswered('nextIdRule')],
])('what keeps a guest from a spare if %s', async (_, why, ...given) => {
  expect((await read(...given)).refusal?.why ?? '').toMatch(why);
});

test('the address of its own running twin is not taken by another guest', async () => {
  const { refusal, twin } = await read(guest(150, { status: 'running', networks: [ITS_CARD] }));
  expect([refusal?.isNeedless, twin?.vmid]).toEqual([true, 150]);
});

test('each place has the free memory of its own node, where that is known, and ARM counts against it', async () => {
  const { places } = await read(node('ovh1', { memoryTotal: 0 }), arm('ovh4'));
  const [unknown, second = 0, third = 0] = places.map(({ freeMemory }) => freeMemory);
  expect([unknown, second - third]).toEqual([undefined, 5 * 1024 ** 3]);
  expect(places.flatMap(({ drawbacks }) => drawbacks)).toEqual([0, 0, 0, 1]);
});
