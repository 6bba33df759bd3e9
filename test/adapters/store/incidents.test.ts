import { expect, test } from 'vitest';
import type { SqlStore } from '../../../adapters/store/index.ts';
import type { Incident } from '../../../src/core/alerts/incident.ts';
import { nodeLost, onEachEngine, reopen, store } from './sample-records.ts';

await onEachEngine(() => {
  const incident = (id: string, more: Partial<Incident> = {}): Incident => ({
    id,
    cluster: 'off',
    key: `node/${id}`,
    kind: 'node-lost',
    severity: 'critical',
    state: 'open',
    openedAt: 1000,
    changedAt: 1000,
    news: [nodeLost],
    reminders: 0,
    flaps: 0,
    ...more,
  });

  test('incidents are found by cluster, state and age, newest first, and the old resolved ones are forgotten', async () => {
    const over = { state: 'resolved', resolvedAt: 2000, changedAt: 2000 } as const;
    const rows = [
      incident('a1'),
      incident('b2', { openedAt: 3000, changedAt: 3000 }),
      incident('c3', over),
      incident('d4', { cluster: 'lab' }),
    ];
    for (const row of rows) await store.saveIncident(row);
    await reopen();
    const ids = async (filter: Parameters<SqlStore['incidents']>[0]) =>
      (await store.incidents(filter)).map(({ id }) => id);
    expect(await store.incident('a1')).toEqual(rows[0]);
    expect(await store.incident('nope')).toBeUndefined();
    expect((await ids({}))[0]).toBe('b2');
    expect((await ids({})).toSorted()).toEqual(['a1', 'b2', 'c3', 'd4']);
    expect(await ids({ cluster: 'off', states: ['open'] })).toEqual(['b2', 'a1']);
    expect(await ids({ cluster: 'off', since: 2000 })).toEqual(['b2', 'c3']);
    expect(await ids({ limit: 1 })).toEqual(['b2']);
    await store.saveIncident(incident('a1', { ...over, severity: 'warning' }));
    expect(await store.incident('a1')).toMatchObject({ state: 'resolved', severity: 'warning' });
    await store.forgetIncidents(2001);
    expect((await ids({})).toSorted()).toEqual(['b2', 'd4']);
  });
});
