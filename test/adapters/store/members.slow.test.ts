import { afterAll, afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import { migrate } from '../../../adapters/store/migrations.ts';
import { acquireLeaderSession, openPostgres } from '../../../adapters/store/postgres.ts';
import { fromRequest } from '../../../adapters/store/rows.ts';
import { LostLead } from '../../../src/core/store/store.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';
import { until } from '../../system/crash-world.ts';
import { record, step } from './sample-records.ts';

const postgres = await startPostgres();
afterAll(() => postgres?.stop());

const NEWS = { reader: 'leader', cluster: 'off', topic: 'news' } as const;
const nothing = () => undefined;
let url: string;
const opened: SqlStore[] = [];

async function open(): Promise<SqlStore> {
  const store = await openStore({ url });
  opened.push(store);
  return store;
}

const joins = (store: SqlStore, onSessionLost: () => void = nothing) =>
  store.join({ url, clusters: ['off'], onSessionLost, onBell: nothing });

async function member() {
  const store = await open();
  const lost = Promise.withResolvers<void>();
  // While one of them migrates the store, the others stand by and try again.
  const membership = await vi.waitUntil(() => joins(store, lost.resolve), { timeout: 20_000 });
  const cut = async () => {
    await postgres!.ask('select pg_terminate_backend(pid) from pg_locks where objid = $1', [membership.id]);
    await lost.promise;
  };
  return { ...membership, store, cut };
}

describe.skipIf(!postgres)('bots that share a store that was of format 7', () => {
  beforeEach(async () => {
    url = await postgres!.fresh();
    const { db } = openPostgres(url);
    await migrate(db, 'postgres', 7);
    const approved = fromRequest(record('r1', [], { state: 'approved' }));
    await db.insertInto('requests').values(approved).execute();
    await db.destroy();
  });
  afterEach(() => Promise.all(opened.splice(0).map((store) => store.close())));

  test('of those that try at once one leads, and one gets a cluster', async () => {
    const all = await Promise.all([member(), member(), member()]);
    expect((await Promise.all(all.map((one) => one.store.lead(nothing)))).filter(Boolean)).toHaveLength(1);
    expect((await Promise.all(all.map((one) => one.claim('off')))).filter(Boolean)).toHaveLength(1);
    expect(await all[0].withRuns(0)).toEqual(['off']);
  });

  test('an owner whose session was cut writes nothing once another has the cluster', async () => {
    const [first, second] = [await member(), await member()];
    const old = (await first.claim('off'))!;
    await old.store.writeStep(step(0), []);
    await first.cut();
    await until('the second has it', () => second.claim('off'));
    await expect(old.store.writeStep(step(1), [])).rejects.toThrow(LostLead);
    await expect(old.store.saveMonitoring('off', { at: 1, memory: {}, untaken: [] })).rejects.toThrow(LostLead);
    await expect(old.send(NEWS, {})).rejects.toThrow(LostLead);
    await expect(old.release()).rejects.toThrow(LostLead);
    expect(await second.store.steps('r1')).toHaveLength(1);
  });

  test('a bot that hangs loses its cluster only while it has no call that it might still send', async () => {
    const [first, second] = [await member(), await member()];
    const old = (await first.claim('off'))!;
    await old.store.changeRequestState('r1', ['approved'], 'running', {}, []);
    await old.store.writeStep({ ...step(0), state: 'intent', upid: undefined }, []);
    expect(await second.claim('off', first.id)).toBeUndefined();
    await old.store.writeStep({ ...step(0), state: 'intent', upid: 'UPID:ovh1' }, []);
    expect(await second.claim('off', first.id + 1)).toBeUndefined();
    const next = (await second.claim('off', first.id))!;
    await expect(old.store.writeStep(step(1), [])).rejects.toThrow(LostLead);

    const address = { reader: 'owner', cluster: 'off', topic: 'checked' } as const;
    await second.send(address, {});
    await expect(old.letters.forget((await old.letters.next(address))!.id)).rejects.toThrow(LostLead);
    expect(await next.letters.next(address)).toBeDefined();
  });

  test('nobody waits for a bot that hangs in the middle of a write', async () => {
    const [first, second] = [await member(), await member()];
    await first.claim('off');
    const { db } = openPostgres(url);
    await db.transaction().execute(async (tx) => {
      await tx.selectFrom('owners').selectAll().forUpdate().execute();
      expect(await second.claim('off', first.id)).toBeUndefined();
    });
    await db.destroy();
    expect(await second.claim('off', first.id)).toBeDefined();
  });

  test('a former owner writes nothing once a bot leads alone', async () => {
    const [first, alone] = [await member(), await open()];
    const old = (await first.claim('off'))!;
    await first.cut();
    await until('it leads', () => alone.lead(nothing));
    await expect(old.store.writeStep(step(0), [])).rejects.toThrow(LostLead);
  });

  test('the lock by which every earlier version leads keeps them out, and they it, also while none of them leads', async () => {
    const store = await open();
    const { pool } = openPostgres(url);
    const earlier = await pool.connect();
    const leads = async () => (await earlier.query('select pg_try_advisory_lock(1650553699) as held')).rows[0].held;
    expect(await leads()).toBe(true);
    expect(await joins(store)).toBeUndefined();
    await earlier.query('select pg_advisory_unlock_all()');
    expect(await joins(store)).toBeDefined();
    expect(await leads()).toBe(false);
    expect(await acquireLeaderSession(url, nothing)).toBeUndefined();
    earlier.release();
    await pool.end();
  });

  test('a request that the leader withdraws while its owner begins it is one or the other', async () => {
    const [leader, other] = [await member(), await member()];
    await leader.store.lead(nothing);
    const owner = (await other.claim('off'))!;
    for (let round = 0; round < 20; round += 1) {
      const moved = await Promise.all([
        owner.store.changeRequestState('r1', ['approved'], 'running', {}, []),
        leader.store.changeRequestState('r1', ['approved'], 'withdrawn', {}, []),
      ]);
      expect(moved.sort()).toEqual([false, true]);
      await leader.store.changeRequestState('r1', ['running', 'withdrawn'], 'approved', {}, []);
    }
  });
});
