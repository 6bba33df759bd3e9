import { expect, test } from 'vitest';
import { create, onEachEngine, openAgain, record, reopen, store, testDatabase, vote } from './sample-records.ts';

await onEachEngine(() => {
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

  test('a store can be opened, closed unused and opened again', async () => {
    await store.close();
    const unused = await testDatabase.open();
    await unused.close();
    await openAgain();
    expect(await store.requests({})).toEqual([]);
  });
});
