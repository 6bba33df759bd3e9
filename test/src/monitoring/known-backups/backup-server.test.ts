import { expect, test } from 'vitest';
import { listOnBackupServer } from '../../../../src/monitoring/known-backups/backup-server.ts';

function listOneFrom(time: number) {
  const data = [{ 'backup-type': 'vm', 'backup-id': '100', 'backup-time': time }];
  const read = async (endpoint: string) => ({ at: 0, via: 'pbs', endpoint, status: 200, data });
  const storage = { id: 'pbs', settings: { server: 'pbs.example', datastore: 'main' } };
  return listOnBackupServer([{ url: 'https://pbs.example:8007', connection: { read } }], storage as never);
}

test('a backup is named after its time, and an impossible time makes the list unknown', async () => {
  expect(await listOneFrom(1_799_800_000)).toMatchObject([{ volid: 'pbs:backup/vm/100/2027-01-13T00:26:40Z' }]);
  expect(await listOneFrom(1e15)).toBeUndefined();
});
