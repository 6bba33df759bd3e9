import { expect, test } from 'vitest';
import { create, onEachEngine, said, store, vote } from './sample-records.ts';

await onEachEngine(() => {
  test('a person votes once per plan, however often they click', async () => {
    await create('r1');
    const clicks = await Promise.all(
      Array.from({ length: 5 }, () => store.vote('r1', vote('alice'), [said('r1', 'vote')])),
    );
    expect(clicks.filter(Boolean)).toHaveLength(1);
    expect(await store.vote('r1', vote('alice', { kind: 'deny' }), [])).toBe(true);
    expect(await store.vote('r1', vote('alice', { fingerprint: 'f2' }), [])).toBe(true);
    expect(await store.vote('r1', vote('nina'), [])).toBe(true);
    expect(await store.vote('nope', vote('nina'), [])).toBe(false);
    expect((await store.auditOf('r1')).map((entry) => entry.kind)).toEqual(['request', 'vote']);
    await store.changeRequestState('r1', ['waiting'], 'waiting', { dropVotes: ['alice'] }, [
      said('r1', 'votes-dropped'),
    ]);
    expect((await store.request('r1'))?.votes.map((one) => one.person)).toEqual(['nina']);
    await store.changeRequestState('r1', ['waiting'], 'approved', {}, []);
    expect(await store.vote('r1', vote('vera'), [said('r1', 'vote')])).toBe(false);
    expect((await store.auditOf('r1')).map((entry) => entry.kind)).toEqual(['request', 'vote', 'votes-dropped']);
  });

  test('a denial ends the request with the vote itself, so no approval comes in between', async () => {
    await create('r1', ['vmid/off/112']);
    const denied = { endedAt: 1500, note: 'denied by alice' };
    expect(await store.vote('r1', vote('alice', { kind: 'deny' }), [said('r1', 'vote')], { denied })).toBe(true);
    expect(await store.request('r1')).toMatchObject({ state: 'denied', ...denied });
    expect(await store.vote('r1', vote('nina'), [])).toBe(false);
    expect(await store.reserved('off')).toEqual(new Set());
  });
});
