import { expect, test } from 'vitest';
import { assessLargeFrames } from '../../../../../src/monitoring/systems/network/large-frames.ts';
import { contextWith, read } from './three-nodes.ts';

test.each<[string, string[], string[], boolean]>([
  ['192.0.2.0/24', ['ovh1'], ['192.0.2.2'], true],
  ['198.51.100.0/24', ['ovh1'], [], false],
  ['192.0.2.0/24', ['ovh1', 'ovh2'], [], false],
  ['192.0.2.0/24', ['ovh1'], ['192.0.2.3'], false],
])('large frames pass from ovh1 to ovh2: %s from %j to %j', (name, senders, unreached, isProven) => {
  const network = '192.0.2.0/24';
  const member = (address: string) => read([{ network, address, mtu: 9000, servers: [] }]);
  const memory = {
    addresses: { ovh1: member('192.0.2.1'), ovh2: member('192.0.2.2') },
    pings: { ovh1: read([{ from: '192.0.2.1', address: '192.0.2.2', result: 'ok' }]) },
    answered: {},
    unreached: { [network]: unreached },
  };
  const [frames] = assessLargeFrames(memory as never, contextWith());
  expect(frames?.proves?.(`network/frames/${name}`, senders)).toBe(isProven);
});
