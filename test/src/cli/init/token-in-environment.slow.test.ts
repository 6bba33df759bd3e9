import { expect, test } from 'vitest';
import { openLaterInit, watch } from './later-init.ts';

test('PVE_TOKEN in the environment serves a new cluster, unless it is the token of the first', async () => {
  const { first, lyon, config, address, init } = await openLaterInit();
  expect(await init(address(lyon), { env: { PVE_TOKEN: watch(first) } })).toContain('--pve-token-file is missing');
  expect(await init(address(lyon), { env: { PVE_TOKEN: watch(lyon) }, isChecked: true })).toMatch(/exit 0$/);
  expect(config().clusters).toMatchObject({ off: { token: watch(first) }, lyon: { token: watch(lyon) } });
});
