import { expect, test } from 'vitest';
import { searchHostOwners } from '../../../../src/core/cluster/storage-server-search.ts';
import { card } from '../../../support/commands/fake-cluster-reader.ts';
import {
  all,
  answering,
  contextOf,
  type Given,
  guest,
  off,
  scenarioWith,
  unanswered,
  world,
} from '../../../support/commands/scenario.ts';

const MAC = 'BC:24:11:00:01:03';
const ROBOTOFF = { vmid: 103, name: 'robotoff' };
const vmWithAgent = all(
  guest(103, { type: 'qemu', hasAgent: true, networks: [{ name: 'net0', bridge: 'vmbr0', mac: MAC }] }),
  answering({ vmInterfaces: async () => [{ name: 'eth0', mac: MAC, addresses: ['10.7.0.1/24'] }] }),
);
const leasing = all(
  guest(103, { networks: [card('dhcp')] }),
  answering({ containerInterfaces: async () => [{ name: 'eth0', addresses: ['10.7.0.1/24'] }] }),
);
const stoppedCopy = guest(90, { status: 'stopped', networks: [card('10.7.0.1/24')] });
const onlyNode: Given = ({ world }) => void world.nodes.splice(1);

const search = (host: string, ...given: Given[]) =>
  searchHostOwners([host], { reader: contextOf(scenarioWith(...given)).everything });

// biome-ignore format: this is a table
test.each<[string, string, unknown, ...Given[]]>([
  ['a container with that fixed address', '10.1.0.103', ROBOTOFF],
  ['a container that is stopped', '10.1.0.103', ROBOTOFF, guest(103, { status: 'stopped' })],
  ['a container with that lease', '10.7.0.1', ROBOTOFF, leasing],
  ['a VM whose agent reports it', '10.7.0.1', ROBOTOFF, vmWithAgent],
  ['a guest of that name, also on a node that is off', 'Robotoff.example.org', ROBOTOFF, off('ovh1')],
  ['a node of that name', 'ovh2.example.org', { node: 'ovh2' }],
  ['a node with that further address', '10.7.0.1', { node: 'ovh2' }, world({ addresses: { ovh2: ['10.7.0.1/24'] } })],
  ['the only node, for localhost', '127.0.0.1', { node: 'ovh1' }, onlyNode],
  ['no single node of several, for localhost', 'localhost', undefined],
  ['the guest that runs, and not its stopped copy', '10.7.0.1', ROBOTOFF, vmWithAgent, stoppedCopy],
  ['no guest whose card is disconnected', '10.1.0.103', undefined, guest(103, { networks: [{ ...card('10.1.0.103/24'), linkDown: true }] })],
  ['nobody for a machine outside', '10.7.0.1', undefined],
])('the search for the server of a storage finds %s', async (_name, host, owner, ...given) => {
  expect((await search(host, ...given)).owners.get(host)).toEqual(owner);
});

// biome-ignore format: this is a table
test.each<[string, boolean, ...Given[]]>([
  ['runs with a fixed address', true],
  ['reports another address', true, vmWithAgent],
  ['has no agent', false, vmWithAgent, guest(103, { hasAgent: undefined })],
  ['is stopped', false, guest(103, { status: 'stopped' })],
  ['is on a node that is off', false, off('ovh1')],
  ['cannot be read', false, unanswered('guestDetailFromConfig', 103)],
])('whether the addresses are known of a guest that %s: %s', async (_name, isKnown, ...given) => {
  expect((await search('10.9.9.9', ...given)).known.has(103)).toBe(isKnown);
});
