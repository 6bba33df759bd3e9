import { expect, test } from 'vitest';
import { haManagerFrom } from '../../../adapters/proxmox/ha.ts';
import { HaStatusAnswer } from '../../../src/core/pve/answers/for-commands.ts';

test('9.3 says that a maintenance is asked for before it has begun', () => {
  const rows = [{}, { 'maintenance-requested': 1 }, { 'maintenance-request-queued': 1 }].map((flags, n) => ({
    type: 'lrm',
    node: `ovh${n}`,
    status: `ovh${n} (active, watchdog active, Tue Dec 22 19:28:03 2026)`,
    ...flags,
  }));
  const { nodes } = haManagerFrom(HaStatusAnswer.parse(rows));
  expect(nodes.map(({ maintenance }) => maintenance)).toEqual([undefined, 'requested', 'queued']);
});
