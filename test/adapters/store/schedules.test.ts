import { expect, test } from 'vitest';
import { onEachEngine, reopen, store } from './sample-records.ts';

await onEachEngine(() => {
  test('of many who want to do what is due, one does', async () => {
    expect(await store.scheduleDueAt('snapshots/off')).toBeUndefined();
    expect(await store.advanceSchedule('snapshots/off', 0, 1000)).toBe(false);
    expect(await store.advanceSchedule('snapshots/off', 0, 2000)).toBe(false);
    expect(await store.scheduleDueAt('snapshots/off')).toBe(1000);
    const tries = await Promise.all(
      Array.from({ length: 8 }, () => store.advanceSchedule('snapshots/off', 1000, 2000)),
    );
    expect(tries.filter(Boolean)).toHaveLength(1);
    await reopen();
    expect(await store.advanceSchedule('snapshots/off', 1000, 3000)).toBe(false);
    expect(await store.scheduleDueAt('snapshots/off')).toBe(2000);
  });
});
