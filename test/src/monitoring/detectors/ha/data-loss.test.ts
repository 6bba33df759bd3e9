import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../../src/core/text/card-text.ts';
import { estimateDataLoss, summarizeDataLosses } from '../../../../../src/monitoring/detectors/ha/data-loss.ts';

test.each([-600, 0, 600])('a replica is five minutes old also if the clock of its source is %d seconds off', (skew) => {
  const failedAt = 1_800_000_000;
  const memory = {
    nodes: { ovh2: { skew } },
    jobs: { '103-0': { guest: 103, source: 'ovh2', target: 'ovh3' } },
    replicas: { '103-0': { target: 'ovh3', lastSync: failedAt - 300 - skew } },
  };
  expect(estimateDataLoss(memory as never, 103, 'ovh2', 'ovh3', failedAt).seconds?.[0]).toBe(300);
});

const replica = { basis: 'job', seconds: [0, 780] } as const;
const restored = { basis: 'backup', backupAt: 1, seconds: [0, 25_200] } as const;

// biome-ignore format: this is a table
test.each([
  ['replicas and a backup', [replica, restored, replica], /^The restored guest lost up to 7 h.* Each other guest lost up to 13 min/],
  ['a replica and backups', [restored, replica, restored], /^Each restored guest lost up to 7 h.* Each other guest lost up to 13 min/],
  ['backups alone', [restored, restored], /^Each guest lost up to 7 h[^.]*\.$/],
  ['a backup and an unknown source', [restored, undefined], /^Each guest lost up to 7 h.*for 1 of them the loss is unknown/],
])('the losses of guests from %s are summed up by their source', (_, losses, line) => {
  const guests = losses.map((loss, index) => ({ vmid: 100 + index, loss }));
  expect(cardTextAsString(summarizeDataLosses(guests))).toMatch(line);
});
