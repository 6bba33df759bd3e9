import { expect, test } from 'vitest';
import { readIoDelay } from '../../../../handlers/node/overview/io-delay.ts';
import type { NodeDetail } from '../../../../src/core/cluster/cluster.ts';

test.each<[number | undefined, (number | undefined)[], string]>([
  [0.25, [], '25 %'],
  [0, [0.02, 0.6, undefined], '60 %'],
  [0, [0.6, 0.02], '2 %, up to 60 % in the last hour'],
  [0, [0, 0], '0 %'],
  [0, [], 'unknown'],
  [undefined, [0.6, undefined, undefined, undefined, undefined], 'unknown'],
])('with a status of %s and the minutes %j, the IO delay is %s', async (ioDelay, minutes, expected) => {
  const reader = {
    node: async () => ({ ioDelay }) as NodeDetail,
    nodeHistory: async () => minutes.map((value, n) => ({ at: n * 60, ioDelay: value })),
  };
  expect(await readIoDelay('ovh1', reader)).toBe(expected);
});
