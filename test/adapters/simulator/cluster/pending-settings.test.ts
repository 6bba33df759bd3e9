import { expect, test } from 'vitest';
import { openTestClient } from '../../../support/fakes/simulator-client.ts';

test('a stop applies pending settings, and a rollback drops them, as in the source of Proxmox', async () => {
  const { call, ended, simulator } = await openTestClient();
  const guest = simulator.world.guest(200)!;
  const run = async (path: string, params?: Record<string, string>) =>
    expect(await ended((await call('POST', `/nodes/ovh4/qemu/200/${path}`, params)).data)).toBe('OK');

  guest.pending = { cores: 3 };
  await run('status/stop');
  expect([guest.config.cores, guest.pending]).toEqual([3, undefined]);

  await run('snapshot', { snapname: 'three' });
  guest.pending = { cores: 5 };
  await run('snapshot/three/rollback');
  expect([guest.config.cores, guest.pending]).toEqual([3, undefined]);
});
