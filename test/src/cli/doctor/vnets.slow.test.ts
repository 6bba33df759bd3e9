import { expect, test } from 'vitest';
import { openSite } from './examined-site.ts';

test('a vnet in use that the token may not use is named, with the line that grants it', async () => {
  const { simulator, site, examined } = await openSite();
  const { config } = simulator.world.guest(200)!;
  for (const id of ['vnet1', 'unused']) simulator.world.state.vnets.set(id, { id, zone: 'z1' });
  config.net0 = String(config.net0).replace('vmbr0', 'vnet1');
  const { clusters, people } = site();
  const { complaints } = await examined({ clusters, people });
  expect(complaints.filter((line) => line.includes('off: token: '))).toEqual([
    expect.stringMatching(/^WARN .*1 guest on the vnet vnet1 .* pveum acl modify \/sdn\/zones\/z1\/vnet1 /),
  ]);
});
