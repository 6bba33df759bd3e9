import { expect, test, vi } from 'vitest';
import { HOUR, toMs } from '../../../../src/core/basics/time-units.ts';
import type { Clock } from '../../../../src/core/clock.ts';
import type { ClusterConnection } from '../../../../src/core/cluster/cluster.ts';
import { renewStorageServers, withStorageServers } from '../../../../src/core/cluster/storage-server-memory.ts';
import { nameOfStorageServer, readStorageServers } from '../../../../src/core/cluster/storage-servers.ts';
import { card } from '../../../support/commands/fake-cluster-reader.ts';
import {
  all,
  contextOf,
  type Given,
  guest,
  off,
  scenarioWith,
  storage,
  world,
} from '../../../support/commands/scenario.ts';

/** CT 103 robotoff on ovh1 serves `nas`. Monitoring has found that out, and then something changes. */
async function serversAfter(hours: number, ...changes: Given[]): Promise<string[]> {
  const settings = new Map<string, string>();
  const store = {
    setting: async (key: string) => settings.get(key),
    saveSetting: async (key: string, value: string) => void settings.set(key, value),
  };
  const partsAt = (hour: number) => ({ store, clock: { now: () => toMs(hour * HOUR) } as Clock });
  const readerOf = (...given: Given[]) =>
    contextOf(scenarioWith(world({ diskServers: { nas: '10.1.0.103' } }), ...given)).everything;
  await renewStorageServers(readerOf(), partsAt(0));
  await renewStorageServers(readerOf(...changes), partsAt(hours));
  const connection = { reader: () => readerOf(...changes) } as unknown as ClusterConnection;
  return (await readStorageServers(withStorageServers(connection, partsAt(hours)).reader())).map(nameOfStorageServer);
}

const STAYS = ['103 robotoff on ovh1'];
const otherAddress = guest(103, { networks: [card('10.1.0.7/24')] });
const stoppedVm = guest(103, { type: 'qemu', status: 'stopped', networks: [] });
const destroyed: Given = ({ world }) => {
  world.guests = world.guests.filter(({ vmid }) => vmid !== 103);
};
const copy = (status: 'running' | 'stopped') => guest(90, { status, networks: [card('10.1.0.103/24')] });

// biome-ignore format: this is a table
test.each<[string, number, string[], ...Given[]]>([
  ['stays while its node is off', 7, STAYS, off('ovh1'), guest(103, { status: 'unknown', name: '' })],
  ['stays while it is stopped, and its address cannot be read', 7, STAYS, stoppedVm],
  ['stays beside a stopped copy', 7, STAYS, stoppedVm, copy('stopped')],
  ['gives way to a copy that runs', 7, ['90 g90 on ovh1'], stoppedVm, copy('running')],
  ['is forgotten if the storage works without it', 7, [], stoppedVm, storage('nas', { type: 'nfs', active: true })],
  ['follows a migration at once', 0, ['103 robotoff on ovh2'], guest(103, { node: 'ovh2' })],
  ['is not searched for again soon', 1, STAYS, otherAddress],
  ['is forgotten after some hours with another address', 7, [], otherAddress],
  ['is not taken for a new guest with its number', 0, [], all(stoppedVm, guest(103, { name: 'other' }))],
  ['is found again after a rename', 0, ['103 other on ovh1'], guest(103, { name: 'other' })],
  ['ends with its guest', 0, [], destroyed],
  ['is searched for at once where the storage gets another one', 0, ['ovh2'], world({ diskServers: { nas: 'ovh2' } })],
])('the remembered server of a storage %s', async (_name, hours, expected, ...changes) => {
  expect(await serversAfter(hours, ...changes)).toEqual(expected);
});

test.each([
  ['the server', [103], STAYS],
  ['another guest', [110], []],
  ['no guest', [], []],
])('without a memory, a question about %s reads no other guest', async (_name, suspects, expected) => {
  const reader = contextOf(scenarioWith(world({ diskServers: { nas: '10.1.0.103' } }))).everything;
  const read = vi.spyOn(reader, 'guestDetailFromConfig');
  const parts = { store: { setting: async () => undefined, saveSetting: vi.fn() }, clock: { now: () => 0 } as Clock };
  const connection = withStorageServers({ reader: () => reader } as unknown as ClusterConnection, parts);

  expect((await readStorageServers(connection.reader(), suspects)).map(nameOfStorageServer)).toEqual(expected);
  expect(read.mock.calls.map(([{ vmid }]) => vmid)).toEqual(suspects);
});
