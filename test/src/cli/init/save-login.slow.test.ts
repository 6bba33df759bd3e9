import { expect, test } from 'vitest';
import { openLaterInit } from './later-init.ts';

test('init --login remembers your SSH login for the cluster', async () => {
  const { config, init } = await openLaterInit();
  expect(await init('--login alice')).toMatch(/exit 0$/);
  expect(config().clusters['off']?.admin).toEqual({ login: 'alice' });
});
