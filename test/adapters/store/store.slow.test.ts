import type { CompiledQuery } from 'kysely';
import { expect, onTestFinished, test } from 'vitest';
import { SqlStore } from '../../../adapters/store/index.ts';
import { migrate } from '../../../adapters/store/migrations.ts';
import { openSqlite } from '../../../adapters/store/sqlite.ts';
import { manyRequests } from '../../bench/many-requests.ts';

const NOW = Date.UTC(2026, 0, 1);

test('lists, figures and forgetting go through no table that grows without an index', async () => {
  const db = openSqlite(':memory:');
  await migrate(db);
  await manyRequests(db, 10, NOW);
  const asked: CompiledQuery[] = [];
  const watched = db.withPlugin({
    transformQuery({ node, queryId }) {
      asked.push(db.getExecutor().compileQuery(node, queryId));
      return node;
    },
    transformResult: async ({ result }) => result,
  });
  const own = new SqlStore('sqlite', watched, async () => ({ release: () => undefined }));
  onTestFinished(() => own.close());
  await own.lead(() => undefined);
  for (const filter of [{}, { states: ['done', 'failed'] as const }, { cluster: 'off', since: 1 }])
    await own.requests(filter);
  await Promise.all([own.counts(), own.undelivered(), own.deadLetters(NOW, 10)]);
  await Promise.all([own.forgetRequests(NOW), own.forgetIncidents(NOW), own.forgetDeliveries(NOW)]);
  for (const query of asked.filter((one) => !one.sql.startsWith('pragma'))) {
    const { rows } = await db.executeQuery<{ detail: string }>({
      ...query,
      sql: `explain query plan ${query.sql}`,
    } as CompiledQuery<{ detail: string }>);
    expect(
      rows.filter(({ detail }) => /^SCAN \w+$/.test(detail)),
      query.sql,
    ).toEqual([]);
  }
});
