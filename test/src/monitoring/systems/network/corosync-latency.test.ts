import { expect, test } from 'vitest';
import { assessCorosyncLatency } from '../../../../../src/monitoring/systems/network/corosync-latency.ts';
import { contextWith, read } from './three-nodes.ts';

test.each<[string, string[], string | undefined, boolean]>([
  ['0/slow', ['ovh1', 'ovh2'], undefined, true],
  ['1/slow', ['ovh1'], undefined, false],
  ['0/slow', ['ovh1', 'ovh3'], undefined, false],
  ['0/slow', ['ovh1'], 'ovh3', false],
])('corosync link 0 is fast at ovh1 and ovh2: %s at %j, with %s offline', (name, about, offline, isProven) => {
  const fast = read([{ link: 0, microseconds: 200, cut: 0 }]);
  const [link] = assessCorosyncLatency(
    { corosync: { ovh1: fast, ovh2: fast }, slow: [] } as never,
    contextWith(offline),
  );
  expect(link?.proves?.(`network/corosync/${name}`, about)).toBe(isProven);
});
