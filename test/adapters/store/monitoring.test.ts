import { expect, test } from 'vitest';
import { nodeLost, onEachEngine, reopen, store } from './sample-records.ts';

await onEachEngine(() => {
  test('memory and the news that came of it are one write; taken, the news are gone and the memory stays', async () => {
    expect(await store.loadMonitoring('off')).toBeUndefined();
    await store.saveMonitoring('off', { at: 1000, memory: { seen: { ovh2: 1 } }, untaken: [nodeLost] });
    await store.saveMonitoring('lab', { at: 1000, memory: {}, untaken: [nodeLost] });
    await reopen();
    expect(await store.loadMonitoring('off')).toEqual({ at: 1000, memory: { seen: { ovh2: 1 } }, untaken: [nodeLost] });
    await store.markNewsTaken('off');
    expect(await store.loadMonitoring('off')).toEqual({ at: 1000, memory: { seen: { ovh2: 1 } }, untaken: [] });
    await store.saveMonitoring('off', { at: 1_800_000_000_000, memory: { seen: {} }, untaken: [] });
    expect(await store.loadMonitoring('off')).toEqual({ at: 1_800_000_000_000, memory: { seen: {} }, untaken: [] });
    expect((await store.loadMonitoring('lab'))?.untaken).toEqual([nodeLost]);
  });

  test('what webhooks said waits for the leader, each once, the first first, and no more than may', async () => {
    const hint = (key: string, at: number) => ({
      key,
      observation: {
        cluster: 'off',
        at,
        via: 'webhook',
        endpoint: '/hooks/pve/off',
        status: 200,
        data: '\0 \ud800 é',
      },
    });
    expect(await store.nextWebhook()).toBeUndefined();
    const many = await Promise.all(Array.from({ length: 5 }, () => store.queueWebhook(hint('b', 1_800_000_000.5), 2)));
    expect(many.toSorted()).toEqual(['kept', 'known', 'known', 'known', 'known']);
    expect(await store.queueWebhook(hint('a', 1_800_000_000.2), 2)).toBe('kept');
    expect(await store.queueWebhook(hint('c', 1), 2)).toBe('full');
    await reopen();
    expect(await store.nextWebhook()).toEqual(hint('a', 1_800_000_000.2));
    await store.forgetWebhook('a');
    expect(await store.nextWebhook()).toEqual(hint('b', 1_800_000_000.5));
    await store.forgetWebhook('b');
    expect(await store.nextWebhook()).toBeUndefined();
  });
});
