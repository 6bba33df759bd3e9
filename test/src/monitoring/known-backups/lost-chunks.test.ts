import { expect, test } from 'vitest';
import { newestUsableBackup } from '../../../../src/core/backups/usable-backups.ts';
import { DAY, HOUR } from '../../../../src/core/basics/time-units.ts';
import type { ClusterConnection } from '../../../../src/core/cluster/cluster.ts';
import { backupsFrom } from '../../../../src/core/pve/answers/storage.ts';
import { withKnownDamage } from '../../../../src/monitoring/known-backups/lost-chunks.ts';
import { fresh, guest, monitoring, NOW, old } from '../detectors/backups/listed-archives.ts';

const VERIFIED_AT = NOW - DAY;
const upid = `UPID:vault:0000002E:00033311:0000000C:${VERIFIED_AT.toString(16)}:verificationjob:main:root@pam:`;

test.each([
  [{}, undefined],
  [{ namespace: 'lab' }, undefined],
  [{ foundAt: VERIFIED_AT }, undefined],
  [{ foundAt: VERIFIED_AT - 1 }, old],
  [{ datastore: 'second' }, fresh],
  [{ server: 'offsite' }, fresh],
])('in a datastore with lost chunks, only a backup that was verified since counts: %o', async (where, last) => {
  const data = [{ ...old, verification: { state: 'ok', upid } }, fresh];
  const cluster = {
    observe: async (endpoint: string) => ({ endpoint, status: 200, data }),
    reader: () => ({
      backupStorages: async () => [{ id: 'pbs', settings: { server: 'vault.example', datastore: 'main' } }],
      backups: async () => ({ found: backupsFrom('pbs', data), unread: [] }),
      storedBackups: async () => backupsFrom('pbs', data),
    }),
  } as unknown as ClusterConnection;
  const connection = withKnownDamage(cluster, {
    servers: { vault: { url: 'https://vault.example:8007' }, offsite: { url: 'https://offsite.example:8007' } },
    store: { setting: async () => undefined, saveSetting: async () => undefined },
    clock: { now: () => NOW * 1000 },
    incompleteBackups: async () => ({}),
    serverDamage: async () => [
      { server: 'vault', datastore: 'main', namespace: '', name: 'ct/7/1', foundAt: NOW - 2 * HOUR, ...where },
    ],
  });
  expect(newestUsableBackup((await connection.reader().backups(guest)).found)?.at).toBe(last?.ctime);
  expect(newestUsableBackup(await connection.reader().storedBackups('pve1', 'pbs'))?.at).toBe(last?.ctime);
  const { memory, sees } = monitoring();
  sees(data, await connection.observe('/nodes/pve1/storage/pbs/content?content=backup'));
  expect(memory.good[102]).toBe(last?.ctime);
});
