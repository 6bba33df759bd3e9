import { expect, test } from 'vitest';
import type { SqlStore } from '../../../adapters/store/index.ts';
import type { RequestState } from '../../../src/core/plans/request.ts';
import { create, onEachEngine, place, record, said, step, store, vote } from './sample-records.ts';

await onEachEngine(() => {
  test('a name is reserved once, and the request that came second leaves nothing', async () => {
    expect(await create('r1', ['vmid/off/112', 'address/off/10.1.0.112'])).toEqual({});
    expect(await create('r2', ['hostname/off/b', 'vmid/off/112'])).toEqual({
      taken: { slot: 'vmid/off/112', by: 'r1' },
    });
    expect(await store.request('r2')).toBeUndefined();
    expect(await store.button('r2-ok')).toBeUndefined();
    expect(await store.auditOf('r2')).toEqual([]);
    expect([...(await store.reserved('off'))].sort()).toEqual(['address/off/10.1.0.112', 'vmid/off/112']);
    expect(await store.reserved('off', 'r1')).toEqual(new Set());
    expect(await store.reserved('lab')).toEqual(new Set());
    expect(await create('r3', ['hostname/off/b'])).toEqual({});
  });

  test('of many who ask for one name at once, one gets it', async () => {
    const answers = await Promise.all(Array.from({ length: 8 }, (_, n) => create(`r${n}`, ['vmid/off/112'])));
    expect(answers.filter((answer) => Object.keys(answer).length === 0)).toHaveLength(1);
    expect(await store.requests({})).toHaveLength(1);
    expect(await store.brokenLink()).toBeUndefined();
  });

  test('requests that were over long ago are forgotten with all that is theirs, but not by the audit', async () => {
    for (const id of ['r1', 'r2', 'r3', 'r4']) {
      await create(id);
      await store.vote(id, vote('alice'), []);
      await store.writeStep(step(0, { request: id }), []);
      await store.queueMessage({ key: `card/${id}`, place, card: { title: id, tone: 'plain' }, at: 1000 });
    }
    await store.queueMessage({ key: 'card/r1/slack:C1', place, card: { title: 'r1', tone: 'plain' }, at: 1000 });
    await store.queueMessage({ key: 'card/r10', place, card: { title: 'r10', tone: 'plain' }, at: 1000 });
    await store.changeRequestState('r1', ['waiting'], 'done', { endedAt: 2000 }, []);
    await store.changeRequestState('r2', ['waiting'], 'failed', { endedAt: 3000 }, []);
    await store.changeRequestState('r3', ['waiting'], 'in-doubt', { endedAt: 2000 }, []);
    await create('r10');
    await store.forgetRequests(2500);
    expect((await store.requests({})).map(({ id }) => id).toSorted()).toEqual(['r10', 'r2', 'r3', 'r4']);
    expect(await store.steps('r1')).toEqual([]);
    expect(await store.button('r1-ok')).toBeUndefined();
    expect(await store.message('card/r1')).toBeUndefined();
    expect(await store.message('card/r1/slack:C1')).toBeUndefined();
    expect(await store.auditOf('r1')).toHaveLength(1);
    expect((await store.request('r2'))?.votes).toHaveLength(1);
    expect(await store.steps('r3')).toHaveLength(1);
    expect(await store.message('card/r4')).toBeDefined();
    expect(await store.message('card/r10')).toBeDefined();
    expect(await store.brokenLink()).toBeUndefined();
  });

  test('a request that replaces another takes over its names', async () => {
    await create('r1', ['vmid/off/112']);
    // Only what was approved is planned anew; what was withdrawn meanwhile gets no successor.
    await expect(create('r2', ['vmid/off/112'], 'r1')).rejects.toThrow('it is waiting by now');
    await store.changeRequestState('r1', ['waiting'], 'approved', {}, []);
    expect(await create('r2', ['vmid/off/112'], 'r1')).toEqual({});
    expect(await store.request('r1')).toMatchObject({ state: 'superseded', note: 'replaced by r2', endedAt: 1000 });
    expect(await store.reserved('off', 'r1')).toEqual(new Set(['vmid/off/112']));
  });

  test('a request moves only from the state one believes it is in', async () => {
    await create('r1');
    expect(await store.changeRequestState('r1', ['approved'], 'running', {}, [said('r1', 'run')])).toBe(false);
    expect(await store.changeRequestState('nope', ['waiting'], 'approved', {}, [])).toBe(false);
    const moved = await Promise.all(
      Array.from({ length: 6 }, () =>
        store.changeRequestState('r1', ['waiting'], 'approved', { approvedAt: 5 }, [said('r1', 'approved')]),
      ),
    );
    expect(moved.filter(Boolean)).toHaveLength(1);
    expect((await store.auditOf('r1')).map((entry) => entry.kind)).toEqual(['request', 'approved']);
    expect(await store.request('r1')).toMatchObject({ state: 'approved', approvedAt: 5 });
    await store.changeRequestState('r1', ['approved'], 'failed', { endedAt: 9, note: 'why', left: ['CT 112'] }, []);
    expect(await store.request('r1')).toMatchObject({ state: 'failed', approvedAt: 5, endedAt: 9, left: ['CT 112'] });
  });

  test('requests are listed newest first, by state and no more than asked for', async () => {
    for (const [id, createdAt] of [
      ['a', 1],
      ['b', 3],
      ['c', 2],
    ] as const)
      await store.createRequest({ record: record(id, [], { createdAt }), buttons: [], audit: [] });
    await store.changeRequestState('c', ['waiting'], 'denied', {}, []);
    const ids = async (filter: Parameters<SqlStore['requests']>[0]) =>
      (await store.requests(filter)).map((one) => one.id);
    expect(await ids({})).toEqual(['b', 'c', 'a']);
    expect(await ids({ limit: 2 })).toEqual(['b', 'c']);
    expect(await ids({ states: ['waiting'] })).toEqual(['b', 'a']);
  });

  const over: readonly RequestState[] = ['done', 'failed', 'denied', 'withdrawn', 'expired', 'superseded'];
  const held: readonly RequestState[] = ['approved', 'running', 'undoing', 'in-doubt'];
  test.each([...over, ...held])('what a request holds when it becomes %s', async (state) => {
    await create('r1', ['vmid/off/112'], undefined, 'approved');
    await create('r2', [], undefined, 'approved');
    expect(await store.lock('r1', ['guest/off/112'])).toBeUndefined();
    await store.changeRequestState('r1', ['approved'], state, {}, []);
    const free = over.includes(state);
    expect((await store.reserved('off')).has('vmid/off/112')).toBe(!free);
    expect(await store.lock('r2', ['guest/off/112'])).toBe(free ? undefined : 'r1');
  });

  test('back to waiting, a request keeps its names and gives its locks to others', async () => {
    await create('r1', ['vmid/off/112'], undefined, 'approved');
    await create('r2', [], undefined, 'approved');
    await store.lock('r1', ['guest/off/112', 'guest/off/113']);
    await store.changeRequestState('r1', ['approved'], 'waiting', { note: 'again' }, []);
    expect(await store.reserved('off')).toEqual(new Set(['vmid/off/112']));
    // Whoever still believes it is approved takes nothing that nobody would give back.
    expect(await store.lock('r1', ['guest/off/112'])).toBeUndefined();
    expect(await store.lock('r2', ['guest/off/113', 'guest/off/112'])).toBeUndefined();
    await store.changeRequestState('r1', ['waiting'], 'approved', {}, []);
    expect(await store.lock('r1', ['guest/off/112'])).toBe('r2');
  });

  test('locks are taken all or none, and again by the one who holds them', async () => {
    for (const id of ['r1', 'r2', 'r3']) await create(id, [], undefined, 'approved');
    await store.lock('r1', ['b']);
    expect(await store.lock('r2', ['a', 'b', 'c'])).toBe('r1');
    expect(await store.lock('r3', ['a', 'c'])).toBeUndefined();
    expect(await store.lock('r1', ['b'])).toBeUndefined();
  });

  test('a run gives back only its own locks, and others see who has the rest', async () => {
    for (const id of ['r1', 'r2']) await create(id, [], undefined, 'approved');
    await store.lock('r1', ['a', 'b']);
    await store.unlock('r1', []);
    await store.unlock('r1', ['a']);
    await store.unlock('r2', ['b']);
    const holders = [[], ['a'], ['a', 'b']].map((locks) => store.lockHolder(locks, 'r2'));
    expect(await Promise.all(holders)).toEqual([undefined, undefined, 'r1']);
    expect(await store.lockHolder(['b'], 'r1')).toBeUndefined();
  });
});
