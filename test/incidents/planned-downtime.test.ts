import { expect, test } from 'vitest';
import type { RequestRecord } from '../../src/core/request.ts';
import type { StoredStep } from '../../src/core/store.ts';
import { MINUTE, toMs } from '../../src/core/time-units.ts';
import { readPlannedDowntimes } from '../../src/incidents/planned-downtime.ts';
import { planOf } from '../support/views/call-command.ts';
import { fourNodes } from '../support/views/fake-cluster-reader.ts';
import { allowReboots, nodesWithUpdates } from '../support/views/fake-updates.ts';

test('a guest that is home again may alarm while the update still waits for the cluster', async () => {
  const plan = await planOf('node update', { node: 'ovh1' }, allowReboots(fourNodes()), { nodes: nodesWithUpdates() });
  const done = { request: 'run', state: 'done', note: '', sent: 1, ours: true, startedAt: 0, endedAt: 0 } as const;
  const rows = plan.steps.slice(0, -1).map(({ name, says }, n): StoredStep => ({ ...done, n, name, says }));
  const store = { requests: async () => [{ id: 'run', plan } as RequestRecord], steps: async () => rows };
  const excusedAfter = async (minutes: number) =>
    (await readPlannedDowntimes(store, plan.cluster, [], toMs(minutes * MINUTE))).map(({ vmids }) => vmids);

  expect(await excusedAfter(4)).toEqual([expect.arrayContaining([103])]);
  expect(await excusedAfter(6)).toEqual([[]]);
});
