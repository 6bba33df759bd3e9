import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Kysely, sql } from 'kysely';
import { afterAll, describe, expect, test } from 'vitest';
import { openStore, SqlStore } from '../../../adapters/store/index.ts';
import { migrate } from '../../../adapters/store/migrations.ts';
import type { Tables } from '../../../adapters/store/schema.ts';
import { openSqlite } from '../../../adapters/store/sqlite.ts';
import { Failed } from '../../../src/core/failure.ts';
import { LostLead } from '../../../src/core/store/store.ts';
import { closedPort } from '../../support/fakes/closed-port.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';
import {
  actor,
  create,
  onEachEngine,
  openAgain,
  place,
  raw,
  record,
  reopen,
  said,
  step,
  store,
  testDatabase,
  vote,
} from './sample-records.ts';

const postgres = await startPostgres();
afterAll(() => postgres?.stop());

onEachEngine(postgres, (another) => {
  test('what was stored is there after a restart, word for word', async () => {
    await create('r1', ['vmid/off/112']);
    await store.vote('r1', vote('alice', { reason: 'why not' }), []);
    await store.saveSetting('seen', '1');
    await store.saveSetting('seen', '2');
    await reopen();
    expect(await store.request('r1')).toEqual({
      ...record('r1', ['vmid/off/112']),
      votes: [vote('alice', { reason: 'why not' })],
    });
    expect(await store.button('r1-yes')).toEqual({
      ref: 'r1-yes',
      request: 'r1',
      verb: 'confirm',
      fingerprint: 'f1',
    });
    expect(await store.button('nope')).toBeUndefined();
    expect(await store.request('nope')).toBeUndefined();
    expect(await store.setting('seen')).toBe('2');
    expect(await store.setting('nope')).toBeUndefined();
  });

  test('a store that a newer Bascule wrote is refused and not changed', async () => {
    await store.close();
    const { rows } = await raw((db) => sql<{ version: number }>`select version from schema_version`.execute(db));
    await raw((db) => sql`update schema_version set version = 99 where one = 1`.execute(db));
    await expect(testDatabase.open()).rejects.toThrow(/schema version 99.*start the newer Bascule again/);
    await raw((db) => sql`update schema_version set version = ${rows[0]!.version} where one = 1`.execute(db));
    await openAgain();
  });

  test('a store can be opened, closed unused and opened again', async () => {
    await store.close();
    const unused = await testDatabase.open();
    await unused.close();
    await openAgain();
    expect(await store.requests({})).toEqual([]);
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

  describe('the audit chain', () => {
    const fill = async (count = 6) => {
      for (let n = 1; n <= count; n += 1)
        await store.audit([said(`r${n}`, 'read', { n, deep: { b: 1, a: [null, 'é'] } })]);
    };

    test('is whole as it was written, also over more than one page', async () => {
      await fill(3);
      await store.audit(Array.from({ length: 1100 }, (_, n) => said('many', 'read', { n })));
      expect(await store.brokenLink()).toBeUndefined();
      const first = await store.auditFrom(0, 2);
      expect(first.map((entry) => entry.seq)).toEqual([1, 2]);
      expect(first[1]?.previous).toBe(first[0]?.hash);
      expect(await store.auditFrom(1102, 10)).toHaveLength(1);
    });

    test('stays whole when many write at once', async () => {
      await Promise.all(Array.from({ length: 30 }, (_, n) => store.audit([said(`r${n}`, 'a'), said(`r${n}`, 'b')])));
      expect(await store.auditFrom(0, 100)).toHaveLength(60);
      expect(await store.brokenLink()).toBeUndefined();
    });
  });

  test('a leader that another has replaced writes nothing more, even when it never noticed', async () => {
    await create('r1');
    await store.close();
    // Two stores that both believe they lead: what a stalled process wakes up to.
    const believe = (db: Kysely<Tables>) => new SqlStore(store.kind, db, async () => ({ release: () => undefined }));
    const [old, young] = [believe(testDatabase.raw()), believe(testDatabase.raw())];
    try {
      await old.lead(() => undefined);
      await old.writeStep(step(0), []);
      await young.lead(() => undefined);
      const writes = [
        () => old.writeStep(step(0, { state: 'done' }), [said('r1', 'result')]),
        () => old.changeRequestState('r1', ['waiting'], 'approved', {}, []),
        () => old.vote('r1', vote('alice'), []),
        () => old.changeRequestState('r1', ['waiting'], 'waiting', { dropVotes: ['alice'] }, []),
        () => old.lock('r1', ['guest/off/112']),
        () => old.askToStop('r1', []),
        () => old.writeRecord({ shelf: 'links', key: 'oscar', value: 1, run: 'r1', at: 1 }, [said('r1', 'book')]),
        () => old.createRequest({ record: record('r9'), buttons: [], audit: [] }),
      ];
      for (const write of writes) await expect(write()).rejects.toThrow(LostLead);
      expect(await young.steps('r1')).toEqual([step(0)]);
      expect(await young.changeRequestState('r1', ['waiting'], 'approved', {}, [])).toBe(true);
      expect(await young.brokenLink()).toBeUndefined();
    } finally {
      await old.close();
      await young.close();
    }
    await openAgain();
  });

  test('who does not lead cannot write to the journal', async () => {
    await store.close();
    await openAgain();
    await expect(store.changeRequestState('r1', ['waiting'], 'approved', {}, [])).rejects.toThrow(LostLead);
  });
});

describe('one file, one process', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bascule-one-'));
  const file = join(folder, 'bascule.sqlite');
  afterAll(() => rmSync(folder, { recursive: true }));

  test('a second process is refused while the first lives, and not after it was killed', async () => {
    const script = `
      import { openStore } from ${JSON.stringify(new URL('../../../adapters/store/index.ts', import.meta.url).href)};
      const store = await openStore({ file: ${JSON.stringify(file)} });
      process.stdout.write('open\\n');
      setInterval(() => store, 1000);`;
    const child = spawn(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    await new Promise((resolve, reject) => {
      child.stdout.once('data', resolve);
      child.once('exit', () => reject(new Error('the first process ended')));
    });
    await expect(openStore({ file })).rejects.toThrow(`another Bascule uses ${file}`);
    const gone = new Promise((resolve) => child.once('exit', resolve));
    child.kill('SIGKILL');
    await gone;
    const store = await openStore({ file });
    await expect(openStore({ file })).rejects.toThrow('another Bascule uses');
    expect(await store.lead(() => undefined)).toBe(true);
    await store.close();
  });

  test('only its owner may read the file', async () => {
    const store = await openStore({ file });
    expect(statSync(file).mode & 0o777).toBe(0o600);
    await store.close();
  });
});

describe.skipIf(!postgres)('several bots on one PostgreSQL', () => {
  const leaders = "from pg_locks where locktype = 'advisory' and objid = $1";
  const LOCK = [0x6261_7363];

  test('many that start at once on an empty database all find it ready', async () => {
    const url = await postgres!.fresh();
    const stores = await Promise.all(Array.from({ length: 5 }, () => openStore({ url })));
    const lead = await Promise.all(stores.map((store) => store.lead(() => undefined)));
    expect(lead.filter(Boolean)).toHaveLength(1);
    for (const store of stores) await store.close();
  });

  test('when the session of the leader ends, it is told, writes nothing more, and the next one leads', async () => {
    const url = await postgres!.fresh();
    const [first, second] = [await openStore({ url }), await openStore({ url })];
    const lost = Promise.withResolvers<string>();
    expect(await first.lead(lost.resolve)).toBe(true);
    expect(await second.lead(() => undefined)).toBe(false);
    await first.createRequest({ record: record('r1'), buttons: [], audit: [said('r1')] });
    await expect(second.changeRequestState('r1', ['waiting'], 'approved', {}, [])).rejects.toThrow(LostLead);

    await postgres!.ask(`select pg_terminate_backend(pid) ${leaders}`, LOCK);
    expect(await lost.promise).not.toBe('');
    expect(await second.lead(() => undefined)).toBe(true);
    await expect(first.changeRequestState('r1', ['waiting'], 'approved', {}, [])).rejects.toThrow(LostLead);
    expect(await second.changeRequestState('r1', ['waiting'], 'approved', {}, [said('r1', 'approved')])).toBe(true);
    // Who does not lead may still tell what it saw.
    await Promise.all(
      [first, second].flatMap((store) => Array.from({ length: 20 }, () => store.audit([said('x', 'read')]))),
    );
    expect(await second.brokenLink()).toBeUndefined();
    await first.close();
    await second.close();
    expect(await postgres!.ask(`select pid ${leaders}`, LOCK)).toEqual([]);
  });

  test('a leader that stops hands over at once', async () => {
    const url = await postgres!.fresh();
    const [first, second] = [await openStore({ url }), await openStore({ url })];
    const told: string[] = [];
    await first.lead((why) => told.push(why));
    await first.close();
    expect(await second.lead(() => undefined)).toBe(true);
    await second.close();
    expect(told).toEqual([]);
  });

  test('an address that does not answer is said in a line, without the password', async () => {
    const { port, free } = await closedPort();
    const failed = await openStore({ url: `postgres://postgres:${postgres!.password}@127.0.0.1:${port}/x` }).then(
      () => undefined,
      (error: unknown) => error,
    );
    await free();
    expect(failed).toBeInstanceOf(Failed);
    expect(JSON.stringify([String(failed), (failed as Error).stack])).not.toContain(postgres!.password);
  });
});

test('on a full disk a transaction fails with that cause, and not with its rollback', async () => {
  const db = openSqlite(':memory:');
  await sql`create table big (text)`.execute(db);
  await sql`pragma max_page_count = 8`.execute(db);
  const fills = db.transaction().execute((tx) => sql`insert into big values (zeroblob(1000000))`.execute(tx));
  await expect(fills).rejects.toThrow('database or disk is full');
  await db.destroy();
});
