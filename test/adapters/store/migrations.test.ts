import { sql } from 'kysely';
import { expect, test } from 'vitest';
import type { SqlStore } from '../../../adapters/store/index.ts';
import { migrate, STORE_FORMAT, schemaVersion } from '../../../adapters/store/migrations.ts';
import {
  actor,
  onEachEngine,
  openAgain,
  place,
  raw,
  record,
  said,
  step,
  store,
  testDatabase,
  vote,
} from './sample-records.ts';

await onEachEngine((another) => {
  test('a store that a newer Bascule wrote is refused and not changed', async () => {
    await store.close();
    const { rows } = await raw((db) => sql<{ version: number }>`select version from schema_version`.execute(db));
    await raw((db) => sql`update schema_version set version = 99 where one = 1`.execute(db));
    await expect(testDatabase.open()).rejects.toThrow(/schema version 99.*start the newer Bascule again/);
    await raw((db) => sql`update schema_version set version = ${rows[0]!.version} where one = 1`.execute(db));
    await openAgain();
  });

  test('a store of the last release keeps its format until this process leads', async () => {
    const older = await another();
    const db = older.raw();
    await migrate(db, store.kind, 8);
    const opened = await older.open();
    try {
      expect([await schemaVersion(db), await opened.needsMigration()]).toEqual([8, true]);
      await opened.lead(() => undefined);
      expect([await schemaVersion(db), await opened.needsMigration()]).toEqual([STORE_FORMAT, false]);
    } finally {
      await Promise.all([db.destroy(), opened.close()]);
      older.clear();
    }
  });

  test('a standby does not take the lead of a store that a newer Bascule has migrated meanwhile', async () => {
    await store.close();
    await openAgain();
    await raw((db) => sql`update schema_version set version = 99`.execute(db));
    await expect(store.lead(() => undefined)).rejects.toThrow('start the newer Bascule again');
  });

  test('a store of the first version goes on where it was: a run under way, a request that waits', async () => {
    const older = await another();
    let upgraded: SqlStore | undefined;
    const db = older.raw();
    try {
      await migrate(db, store.kind, 1);
      const plan = JSON.stringify(record('x').plan);
      for (const [id, state] of [
        ['r1', 'running'],
        ['r2', 'waiting'],
      ] as const) {
        await sql`insert into requests (id, state, cluster, command, action, risk, options_json, requester, actor_json,
          place_json, plan_json, fingerprint, created_at, expires_at, approved_at, note, left_json)
          values (${id}, ${state}, 'off', 'ct create', 'ct.create', 'routine', '{}', 'oscar', ${JSON.stringify(actor)},
          ${JSON.stringify(place)}, ${plan}, 'f1', 1000, 2000, ${state === 'running' ? 1500 : null}, '', '[]')`.execute(
          db,
        );
        await sql`insert into slots (name, request) values (${`vmid/off/${id}`}, ${id})`.execute(db);
      }
      await sql`insert into slots (name, request) values ('lock:guest/off/112', 'r1')`.execute(db);
      await sql`insert into steps (request, n, name, says, state, upid, started_at, note, sent, ours)
        values ('r1', 0, 'create', 'Creating CT 112', 'intent', 'UPID:ovh1:1', 1600, '', 1, 0)`.execute(db);
      await sql`insert into votes (request, person, kind, fingerprint, actor_json, roles_json, typed, reason, at)
        values ('r2', 'alice', 'approve', 'f1', ${JSON.stringify(actor)}, '["operator"]', 0, '', 1500)`.execute(db);
      await sql`insert into buttons (ref, request, verb, fingerprint) values ('b2', 'r2', 'approve', 'f1')`.execute(db);
      await db.destroy();

      upgraded = await older.open();
      expect(await upgraded.lead(() => undefined)).toBe(true);
      const begun = step(0, { upid: 'UPID:ovh1:1', startedAt: 1600, sent: 1 });
      expect(await upgraded.steps('r1')).toEqual([begun]);
      const done = { ...begun, state: 'done' as const, ours: true, result: { at: 1 } };
      await upgraded.writeStep(done, [said('r1', 'result')]);
      expect(await upgraded.steps('r1')).toEqual([done]);
      expect(await upgraded.request('r1')).toMatchObject({ state: 'running', approvedAt: 1500 });
      expect((await upgraded.request('r2'))?.votes).toEqual([vote('alice')]);
      expect((await upgraded.button('b2'))?.request).toBe('r2');
      expect([...(await upgraded.reserved('off', 'r1'))]).toEqual(['vmid/off/r2']);
      expect(await upgraded.vote('r2', vote('nina'), [])).toBe(true);
      expect(await upgraded.changeRequestState('r2', ['waiting'], 'approved', { approvedAt: 1700 }, [])).toBe(true);
      expect(await upgraded.lock('r2', ['guest/off/112'])).toBe('r1');
      expect(await upgraded.keptRecords('links')).toEqual([]);
      expect(await upgraded.brokenLink()).toBeUndefined();
      expect(await upgraded.loadMonitoring('off')).toBeUndefined();
      await upgraded.saveMonitoring('off', { at: 1, memory: {}, untaken: [] });
      expect(await upgraded.incidents({})).toEqual([]);
      expect(await upgraded.nextWebhook()).toBeUndefined();
    } finally {
      await upgraded?.close();
      older.clear();
    }
  });
});
