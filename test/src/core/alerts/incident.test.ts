import { expect, test } from 'vitest';
import { readActiveSilences } from '../../../../src/core/alerts/incident.ts';

test('a silence expires exactly at its end', async () => {
  const value = { id: 's', cluster: 'off', node: 'ovh2', reason: '', by: 'oscar', until: '20270112T200000Z' };
  const kept = { entries: async () => [{ key: 's', value }] as never };
  const end = Date.parse('2027-01-12T20:00Z');
  expect(await readActiveSilences(kept, 'off', end - 1)).toHaveLength(1);
  expect(await readActiveSilences(kept, 'off', end)).toEqual([]);
});
