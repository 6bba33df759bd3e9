import { expect, test } from 'vitest';
import { OLD, openWithToken } from './installation.ts';

test('a Proxmox token stays valid after a failed restart, unless the admin insists', async () => {
  const { init, asRoot, ids } = await openWithToken();
  expect(await init({ replace: 'pve-token' }, { asRoot, afterFailedRestart: 'Enter' })).toContain('NOT finished');
  expect(ids()).toEqual([OLD, `${OLD}-gen2`]);
  await init({}, { asRoot, afterFailedRestart: 'yes' });
  expect(ids()).toEqual([`${OLD}-gen2`]);
});
