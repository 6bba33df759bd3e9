import { expect, test } from 'vitest';
import { openTestClient } from '../../../support/fakes/simulator-client.ts';

test('memory hotplug rounds, refuses and fails a start as the API server code of 9.2.11 did', async () => {
  const { call, ended, simulator } = await openTestClient();
  const guest = simulator.world.guest(200)!;
  Object.assign(guest.config, { hotplug: 'memory', numa: 1, memory: 2048 });
  const set = (params: Record<string, string>) => call('PUT', '/nodes/ovh4/qemu/200/config', params);
  const start = async () => ended((await call('POST', '/nodes/ovh4/qemu/200/status/start')).data);

  await set({ memory: '3000' });
  expect(guest.config.memory).toBe(3072);
  expect(await set({ memory: '700' })).toMatchObject({
    status: 400,
    errors: { memory: expect.stringContaining('1024 MB') },
  });
  expect(guest.pending).toEqual({ memory: 700 });

  guest.running = false;
  expect(await start()).toBe('minimum memory must be 1024MB');
  await set({ memory: '3000' });
  expect(await start()).toBe('memory size (3000) must be aligned to 512 for hotplugging');
});
