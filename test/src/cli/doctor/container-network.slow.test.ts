import { expect, test } from 'vitest';
import { openSite } from './examined-site.ts';

test('addresses for new containers that fit no bridge or vnet in sight are named', async () => {
  const { site, examined } = await openSite();
  const { clusters, people } = site();
  const off = { ...clusters.off, house: { ct: { address: '192.168.7.{vmid}/24', gateway: '192.168.7.1' } } };
  const { lines } = await examined({ clusters: { off }, people });
  expect(lines).toContainEqual(
    expect.stringMatching(/^WARN .*new containers: .*fits no known network .* has 10.1.0.0\/24/),
  );
});
