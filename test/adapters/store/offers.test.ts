import { expect, test } from 'vitest';
import type { StoredOffer } from '../../../src/core/store/store.ts';
import { onEachEngine, reopen, store } from './sample-records.ts';

await onEachEngine(() => {
  test('the command behind a button stays what it was when the button was made', async () => {
    const offer = (command: string): StoredOffer => ({
      ref: 'o1',
      notice: 'key-drift/alice/1',
      cluster: 'off',
      command,
      options: { person: 'alice', note: 'é \u0000' },
      at: 5,
    });
    await store.saveOffers([]);
    await store.saveOffers([offer('ssh sync'), { ...offer('ssh keep'), ref: 'o2' }]);
    await store.saveOffers([offer('ct destroy')]);
    await reopen();
    expect(await store.offer('o1')).toEqual(offer('ssh sync'));
    expect((await store.offer('o2'))?.command).toBe('ssh keep');
    expect(await store.offer('o3')).toBeUndefined();
  });
});
