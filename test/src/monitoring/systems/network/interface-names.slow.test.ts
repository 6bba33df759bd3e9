import { expect, test } from 'vitest';
import { NetworkDriver } from './network-driver.ts';
import { bond, NODES } from './sample-answers.ts';

test('a leg that an older program lists under two names is one, and a card that is gone is still missed', () => {
  const cluster = new NetworkDriver(NODES);
  cluster.api['/nodes/n2/network'] = [
    { iface: 'eno3', altnames: ['eno1'] },
    { iface: 'eno4', altnames: ['eno2'] },
  ];
  expect(cluster.lives(9, bond('up', 'up', 'down', 'down'))).toEqual([]);
  expect(cluster.report('network')?.table?.rows).toEqual([['n2', 'bond0', '2 of 2', 'OK, LACP']]);
  expect(cluster.lives(9, bond('up', 'down', 'down', 'down'))).toEqual(['Bond leg DOWN: eno2 of bond0 on n2']);
  expect(cluster.lives(1, bond('up', 'up', 'down', 'down'))).toEqual(['bond0 on n2 has all its legs again']);
  expect(cluster.lives(9, bond('up', 'up', 'down', 'down', 'down'))).toEqual(['Bond leg DOWN: eno5 of bond0 on n2']);
});
