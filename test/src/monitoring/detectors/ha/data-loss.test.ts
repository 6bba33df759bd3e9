import { expect, test } from 'vitest';
import { estimateDataLoss } from '../../../../../src/monitoring/detectors/ha/data-loss.ts';

test.each([-600, 0, 600])('a replica is five minutes old also if the clock of its source is %d seconds off', (skew) => {
  const failedAt = 1_800_000_000;
  const memory = {
    nodes: { ovh2: { skew } },
    jobs: { '103-0': { guest: 103, source: 'ovh2', target: 'ovh3' } },
    replicas: { '103-0': { target: 'ovh3', lastSync: failedAt - 300 - skew } },
  };
  expect(estimateDataLoss(memory as never, 103, 'ovh2', 'ovh3', failedAt).seconds?.[0]).toBe(300);
});
