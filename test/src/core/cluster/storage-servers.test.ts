import { expect, test } from 'vitest';
import type { BackupStorage } from '../../../../src/core/cluster/cluster.ts';
import {
  nameOfStorageServer,
  readStorageHosts,
  withoutHiddenServers,
} from '../../../../src/core/cluster/storage-servers.ts';
import { contextOf, scenarioWith, world } from '../../../support/commands/scenario.ts';

const guest = { vmid: 103, type: 'lxc', name: 'keeper', status: 'running' } as const;

test.each([
  ['a guest that the reader sees', guest, [103], '103 keeper on pve2'],
  ['a hidden guest', guest, [], 'a guest on pve2'],
  ['a node', undefined, [], 'pve2'],
])('the server of a storage is named for %s', (_name, guest, visible, name) => {
  const servers = withoutHiddenServers([{ storage: 'pbs', host: 'pbs', node: 'pve2', guest }], new Set(visible));
  expect(servers.map(nameOfStorageServer)).toEqual([name]);
});

test('storages for disks and for backups have a server, and a local folder has none', async () => {
  const storage = { type: 'pbs', shared: true, encrypted: false };
  const moreBackupStorages: BackupStorage[] = [
    { ...storage, id: 'pbs', settings: { server: 'keeper' } },
    { ...storage, id: 'usb', settings: { path: '/mnt/usb' } },
  ];
  const { everything } = contextOf(scenarioWith(world({ diskServers: { bulk: 'nas' }, moreBackupStorages })));
  const hosts = await readStorageHosts(everything);
  expect(['bulk', 'pbs', 'usb'].map((id) => hosts.get(id))).toEqual(['nas', 'keeper', undefined]);
});
