import { expect, test } from 'vitest';
import { readHostBackups } from '../../../../src/monitoring/polling/host-backups.ts';
import { NOW, PBS } from '../detectors/backup-server/task-lists.ts';

test('a datastore in maintenance hides only its own host backups', async () => {
  const files = ['etc.pxar.didx', 'index.json.blob'];
  const answers: Record<string, unknown> = {
    '/status/datastore-usage': [{ store: 'usb' }, { store: 'main' }],
    '/admin/datastore/main/namespace': [{ ns: '' }],
    '/admin/datastore/main/groups': [{ 'backup-type': 'host', 'backup-id': 'pve1', 'last-backup': NOW, files }],
  };
  const read = async (endpoint: string) => {
    const answer = endpoint in answers ? { status: 200, data: answers[endpoint] } : { status: 400, error: 'offline' };
    return { at: NOW, ...PBS, endpoint, ...answer };
  };
  const { data } = await readHostBackups([
    { name: 'Vault', read, observe: async () => [], close: async () => undefined },
  ]);
  expect(data).toMatchObject([{ unread: 'PBS Vault, usb: offline' }, { id: 'pve1' }]);
});
