import { expect, test } from 'vitest';
import { onEachEngine, reopen, store } from './sample-records.ts';

await onEachEngine(() => {
  test('a delivery is new once, also when it comes several times at once', async () => {
    const seen = await Promise.all(Array.from({ length: 8 }, () => store.firstSeen('slack:d1', 1)));
    expect(seen.filter(Boolean)).toHaveLength(1);
    await reopen();
    expect(await store.firstSeen('slack:d1', 2)).toBe(false);
    expect(await store.firstSeen('slack:d2', 2)).toBe(true);
  });
});
