import { expect, test } from 'vitest';
import { onEachEngine, said, store } from './sample-records.ts';

await onEachEngine(() => {
  test('the audit chain is whole as it was written, also over more than one page', async () => {
    for (const n of [1, 2, 3]) await store.audit([said(`r${n}`, 'read', { n, deep: { b: 1, a: [null, 'é'] } })]);
    await store.audit(Array.from({ length: 1100 }, (_, n) => said('many', 'read', { n })));
    expect(await store.brokenLink()).toBeUndefined();
    const first = await store.auditFrom(0, 2);
    expect(first.map((entry) => entry.seq)).toEqual([1, 2]);
    expect(first[1]?.previous).toBe(first[0]?.hash);
    expect(await store.auditFrom(1102, 10)).toHaveLength(1);
  });

  test('the audit chain stays whole when many write at once', async () => {
    await Promise.all(Array.from({ length: 30 }, (_, n) => store.audit([said(`r${n}`, 'a'), said(`r${n}`, 'b')])));
    expect(await store.auditFrom(0, 100)).toHaveLength(60);
    expect(await store.brokenLink()).toBeUndefined();
  });
});
