import { expect, test } from 'vitest';
import type { RemoteStorage } from '../../../../src/core/backups/backups.ts';
import { isSameBackupPlace } from '../../../../src/core/backups/same-place.ts';

const NFS = { type: 'nfs', server: 'nas', export: '/backups' };
const CIFS = { type: 'cifs', server: 'nas', share: 'backups' };
const PBS = { type: 'pbs', server: '10.0.0.9', datastore: 'main' };
const PINNED = { ...PBS, fingerprint: 'aa:bb' };

type Settings = { type: string } & Record<string, string>;
const storageOf = (id: string, { type, ...settings }: Settings) => ({ id, type, settings }) as unknown as RemoteStorage;

// biome-ignore format: this is a table
test.each<[string, Settings, Record<string, string>, boolean]>([
  ['one export, however it is written', NFS, { server: 'NAS', export: '/backups/' }, true],
  ['two exports', NFS, { export: '/Backups' }, false],
  ['one path on two servers', NFS, { server: 'nas2' }, false],
  ['two shares', CIFS, { share: 'other' }, false],
  ['storages of two types', NFS, { type: 'cifs' }, false],
  ['folders without a server', { type: 'dir' }, {}, false],
  ['one datastore, with and without the usual port', PBS, { port: '8007' }, true],
  ['two Backup Servers', PBS, { server: '10.0.0.8' }, false],
  ['two datastores', PBS, { datastore: 'other' }, false],
  ['two namespaces', PBS, { namespace: 'spare' }, false],
  ['one certificate at two addresses', PINNED, { server: 'pbs.example.org', fingerprint: 'AA:BB' }, true],
  ['two certificates at one address', PINNED, { fingerprint: 'cc:dd' }, false],
  ['one address, of which only one cluster has the fingerprint', PBS, PINNED, true],
])('whether backups are in the same place on %s', (_, settings, difference, expected) => {
  const [one, other] = [storageOf('ours', settings), storageOf('theirs', { ...settings, ...difference })];
  expect([isSameBackupPlace(one, other), isSameBackupPlace(other, one)]).toEqual([expected, expected]);
});
