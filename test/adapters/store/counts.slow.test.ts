import { expect, onTestFinished, test } from 'vitest';
import { migrate } from '../../../adapters/store/migrations.ts';
import { manyRequests } from '../../bench/many-requests.ts';
import { create, onEachEngine, raw, reopen, store, vote } from './sample-records.ts';

const NOW = Date.UTC(2026, 0, 1);

async function counted(of = store): Promise<Record<string, number>> {
  const { requests, votes } = await of.counts();
  return Object.fromEntries([...requests, ...votes].map((one) => ['state' in one ? one.state : one.kind, one.count]));
}

await onEachEngine((another) => {
  test('a store of format 7 keeps its requests, and has them counted once this process leads', async () => {
    const older = await another();
    const db = older.raw();
    await migrate(db, store.kind, 7);
    await manyRequests(db, 20, NOW);
    await db.destroy();
    const upgraded = await older.open();
    onTestFinished(() => upgraded.close().then(older.clear));
    await upgraded.lead(() => undefined);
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
});
