import { expect, test } from 'vitest';
import { NetworkDriver } from '../network/network-driver.ts';
import { NODES, onFirst, tunnel } from './sample-answers.ts';

test('an idle tunnel is advice, and one that was stopped and disabled is gone', () => {
  const cluster = new NetworkDriver(NODES);
  expect(cluster.lives(9, onFirst(tunnel('peer', [{ id: 'far', fixed: true, state: 'idle' }])))).toEqual([]);
  expect(cluster.report('vpn')?.advice).toMatchObject([{ key: 'vpn/idle/openvpn' }]);
  expect(cluster.lives(9, onFirst(tunnel('peer', [], { runs: false, enabled: false })))).toEqual([]);
  expect(cluster.report('vpn')).toBeUndefined();
});

test('a tunnel that is started again and idle is not left as cut', () => {
  const cluster = new NetworkDriver(NODES);
  const idle = onFirst(tunnel('peer', [{ id: 'far', fixed: true, state: 'idle' }]));
  cluster.lives(1, idle);
  expect(cluster.lives(9, onFirst(tunnel('peer', [], { runs: false })))).toEqual(['VPN STOPPED: OpenVPN peer on a']);
  expect(cluster.lives(9, idle)).toEqual(['OpenVPN peer on a runs again']);
});
