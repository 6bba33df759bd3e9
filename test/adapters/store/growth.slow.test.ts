import { statSync } from 'node:fs';
import { type CompiledQuery, sql } from 'kysely';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { SqlStore } from '../../../adapters/store/index.ts';
import { migrate } from '../../../adapters/store/migrations.ts';
import { openSqlite } from '../../../adapters/store/sqlite.ts';
import type { Incident } from '../../../src/core/alerts/incident.ts';
import { manyRequests } from '../../bench/many-requests.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';
import { testDatabasesOn } from '../../support/fakes/test-databases.ts';
import { create, onEachEngine, place, raw, reopen, said, store, vote } from './sample-records.ts';

const postgres = await startPostgres();
afterAll(() => postgres?.stop());

const NOW = Date.UTC(2026, 0, 1);

async function counted(of = store): Promise<Record<string, number>> {
  const { requests, votes } = await of.counts();
  return Object.fromEntries([...requests, ...votes].map((one) => ['state' in one ? one.state : one.kind, one.count]));
}

async function wish(keys: readonly string[], at = 1000): Promise<void> {
  for (const key of keys) await store.queueMessage({ key, place, card: { title: key, tone: 'plain' }, at });
}
const offer = (notices: readonly string[]) =>
  store.saveOffers(
    notices.map((notice) => ({ ref: notice, notice, cluster: 'off', command: 'quorum', options: {}, at: 1000 })),
  );
const messages = async () => new Set((await store.undelivered()).map(({ key }) => key));
const offers = () => raw((db) => db.selectFrom('offers').select('ref').execute());

onEachEngine(postgres, (another) => {
  test('a store of format 7 keeps its requests, and has them counted before anybody leads', async () => {
    const older = await another();
    const db = older.raw();
    await migrate(db, store.kind, 7);
    await manyRequests(db, 20, NOW);
    await db.destroy();
    const upgraded = await older.open();
    onTestFinished(() => upgraded.close().then(older.clear));
    expect(await counted(upgraded)).toEqual({ done: 16, expired: 2, failed: 2, approve: 20 });
    expect(await upgraded.requests({ limit: 2 })).toMatchObject([
      { id: 'r20', votes: [{ person: 'alice' }] },
      { id: 'r19' },
    ]);
  });

  test('the counts follow every change of requests and votes, and none that was refused', async () => {
    for (const id of ['r1', 'r2', 'r3']) await create(id, [`vmid/off/${id}`]);
    await create('refused', ['vmid/off/r1']);
    for (const one of [vote('alice'), vote('alice'), vote('alice', { factor: true }), vote('nina')])
      await store.vote('r1', one, []);
    await store.changeRequestState('r1', ['waiting'], 'waiting', { dropVotes: ['nina'] }, []);
    await store.changeRequestState('r1', ['running'], 'done', {}, []);
    await store.vote('r2', vote('alice', { kind: 'deny' }), [], { denied: { endedAt: 2000 } });
    await store.changeRequestState('r3', ['waiting'], 'approved', {}, []);
    await create('refused', ['vmid/off/r1'], 'r3');
    await create('r4', [], 'r3');
    expect(await counted()).toEqual({ waiting: 2, denied: 1, superseded: 1, approve: 1, deny: 1 });
    await store.forgetRequests(3000);
    expect(await counted()).toEqual({ waiting: 2, approve: 1 });
  });

  test('what an older Bascule wrote without counting is counted by the next that leads', async () => {
    await raw((db) => manyRequests(db, 10, NOW));
    await reopen();
    expect(await counted()).toEqual({ done: 8, expired: 1, failed: 1, approve: 10 });
  });

  test('threads and buttons are forgotten with their request; those of an open one stay, and so do notices', async () => {
    for (const id of ['r1', 'r11']) await create(id);
    await store.changeRequestState('r1', ['waiting'], 'denied', { endedAt: 2000 }, []);
    const needed = ['card/r11', 'thread/r11/0', 'notice/off/keys/0', 'baseline/off/slack', 'incident/a1/slack'];
    await wish([...needed, 'card/r1', 'card/r1/called/slack', 'denied/r1', 'thread/r1/0', 'thread/long-gone/0']);
    await offer(['answer/r1', 'answer/r11']);
    await store.forgetRequests(3000);
    expect(await messages()).toEqual(new Set(needed));
    expect(await offers()).toEqual([{ ref: 'answer/r11' }]);
  });

  test('hundreds are forgotten in one hour, also behind pages of messages of one moment that stay', async () => {
    await raw((db) => manyRequests(db, 300, NOW));
    await raw((db) => db.updateTable('messages').set({ at: 1000 }).execute());
    await store.forgetRequests(NOW - 149 * 60_000);
    expect(await store.requests({ limit: 500 })).toHaveLength(150);
    const left = await raw((db) => db.selectFrom('messages').select('key').execute());
    expect(left).toHaveLength(300);
    expect(Math.min(...left.map(({ key }) => Number(/\d+/.exec(key))))).toBe(151);
  });

  test('messages are forgotten with their incident; those of an open one stay, and so does a young test alert', async () => {
    for (const [id, state] of [
      ['a1', 'resolved'],
      ['a11', 'open'],
    ])
      await store.saveIncident({
        id,
        state,
        cluster: 'off',
        openedAt: 1000,
        changedAt: 1000,
        news: [],
      } as unknown as Incident);
    await wish(['incident/a1/slack', 'incident/a1/slack/reminder/1', 'incident/a11/slack', 'card/r1']);
    await wish(['incident/test-1/slack'], 4000);
    await offer(['incident/a1', 'incident/a11']);
    await store.forgetIncidents(3000);
    expect(await messages()).toEqual(new Set(['incident/a11/slack', 'incident/test-1/slack', 'card/r1']));
    expect(await offers()).toEqual([{ ref: 'incident/a11' }]);
  });
});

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
