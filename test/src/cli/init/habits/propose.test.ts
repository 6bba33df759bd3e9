import { expect, test } from 'vitest';
import { node, proposed, siteOf } from './surveyed-sites.ts';

test('without guests, a rented server gets its private bridge, the storage with snapshots, and no rule', () => {
  const bridges = [
    { name: 'vmbr0', cidrs: ['203.0.113.7/26'], gateways: ['203.0.113.1'] },
    { name: 'vmbr1', cidrs: ['10.10.10.1/24'], gateways: [] },
  ];
  expect(proposed(siteOf([], { nodes: [node('a', { bridges })] }))).toEqual({
    storage: 'tank',
    bridge: 'vmbr1',
    vlan: 'none',
    address: 'dhcp',
    address6: 'none',
    template: 'debian-13-standard',
    rules: 'none',
  });
});
