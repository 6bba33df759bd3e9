import { expect, test } from 'vitest';
import type { KeptRecord } from '../../../src/core/store/kept-records.ts';
import { onEachEngine, reopen, said, store } from './sample-records.ts';

await onEachEngine(() => {
  const entry = (key: string, value: KeptRecord['value'], run = 'r1', shelf = 'links'): KeptRecord => ({
    shelf,
    key,
    value,
    run,
    at: 5,
  });

  test('kept records hold what was written, replaced as a whole, until it is removed', async () => {
    const odd = { login: 'é "x" \u0000 \ud800', deep: [{ n: 1.5, yes: true, none: null }], empty: {} };
    await store.writeRecord(entry('oscar', { login: 'old', extra: 1 }), []);
    await store.writeRecord(entry('oscar', odd, 'r2'), [said('r2', 'book')]);
    await store.writeRecord(entry('alice', 'text', 'r3'), []);
    await store.writeRecord(entry('oscar', [], 'r4', 'grants'), []);
    await reopen();
    expect(await store.keptRecords('links')).toEqual([entry('alice', 'text', 'r3'), entry('oscar', odd, 'r2')]);
    expect(await store.keptRecord('grants', 'oscar')).toEqual(entry('oscar', [], 'r4', 'grants'));
    await store.writeRecord(entry('oscar', null, 'r5'), [said('r5', 'book')]);
    await store.writeRecord(entry('nobody', null, 'r5'), []);
    expect(await store.keptRecord('links', 'oscar')).toBeUndefined();
    expect(await store.keptRecords('links')).toEqual([entry('alice', 'text', 'r3')]);
    expect(await store.keptRecords('none')).toEqual([]);
    expect((await store.auditFrom(0, 10)).map(({ id, kind }) => `${id} ${kind}`)).toEqual(['r2 book', 'r5 book']);
  });

  test('kept records change together with their audit, or not at all', async () => {
    await store.writeRecord(entry('oscar', 1), [said('r1', 'book')]);
    const circle: Record<string, unknown> = {};
    circle['self'] = circle;
    await expect(store.writeRecord(entry('oscar', 2), [said('r2', 'book', circle)])).rejects.toThrow('circular');
    await expect(store.writeRecord(entry('oscar', null), [said('r3', 'book', circle)])).rejects.toThrow('circular');
    expect(await store.keptRecord('links', 'oscar')).toMatchObject({ value: 1, run: 'r1' });
    expect((await store.auditFrom(0, 10)).map(({ id }) => id)).toEqual(['r1']);
    expect(await store.brokenLink()).toBeUndefined();
  });
});
