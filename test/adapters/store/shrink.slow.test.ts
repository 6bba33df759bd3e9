import { statSync } from 'node:fs';
import { sql } from 'kysely';
import { expect, onTestFinished, test } from 'vitest';
import { migrate } from '../../../adapters/store/migrations.ts';
import { manyRequests } from '../../bench/many-requests.ts';
import { testDatabasesOn } from '../../support/fakes/test-databases.ts';
import { said } from './sample-records.ts';

const NOW = Date.UTC(2026, 0, 1);

test.each([
  ['a new SQLite file shrinks as requests are forgotten', false],
  ['an older SQLite file shrinks at the start after that', true],
])('%s, and its audit stays whole', async (_, older) => {
  const testDatabase = await testDatabasesOn(undefined)['SQLite']!();
  onTestFinished(testDatabase.clear);
  const size = () => statSync((testDatabase.where as { file: string }).file).size;
  const db = testDatabase.raw();
  if (older) for (const text of [sql`pragma auto_vacuum = none`, sql`vacuum`]) await text.execute(db);
  await migrate(db, 'sqlite', 7);
  await manyRequests(db, 600, NOW);
  await db.destroy();
  const full = size();
  const first = await testDatabase.open();
  await first.lead(() => undefined);
  await first.audit([said('r1'), said('r1', 'result')]);
  for (let hour = 0; hour < 3; hour += 1) await first.forgetRequests(NOW + 1);
  await first.close();
  expect(size() < full / 3).toBe(!older);
  const second = await testDatabase.open();
  onTestFinished(() => second.close());
  expect(size()).toBeLessThan(full / 3);
  expect(await second.auditOf('r1')).toHaveLength(2);
  expect(await second.brokenLink()).toBeUndefined();
});
