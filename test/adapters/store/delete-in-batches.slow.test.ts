import { expect, test } from 'vitest';
import type { Incident } from '../../../src/core/alerts/incident.ts';
import { manyRequests } from '../../bench/many-requests.ts';
import { create, onEachEngine, place, raw, store } from './sample-records.ts';

const NOW = Date.UTC(2026, 0, 1);

async function wish(keys: readonly string[], at = 1000): Promise<void> {
  for (const key of keys) await store.queueMessage({ key, place, card: { title: key, tone: 'plain' }, at });
}
const offer = (notices: readonly string[]) =>
  store.saveOffers(
    notices.map((notice) => ({ ref: notice, notice, cluster: 'off', command: 'quorum', options: {}, at: 1000 })),
  );
const messages = async () => new Set((await store.undelivered()).map(({ key }) => key));
const offers = () => raw((db) => db.selectFrom('offers').select('ref').execute());

await onEachEngine(() => {
  test('threads and buttons are forgotten with their request; those of an open one stay, as do notices and the audit', async () => {
    for (const id of ['r1', 'r11']) await create(id);
    await store.changeRequestState('r1', ['waiting'], 'denied', { endedAt: 2000 }, []);
    const needed = ['card/r11', 'thread/r11/0', 'notice/off/keys/0', 'baseline/off/slack', 'incident/a1/slack'];
    await wish([...needed, 'card/r1', 'card/r1/called/slack', 'denied/r1', 'thread/r1/0', 'thread/long-gone/0']);
    await offer(['answer/r1', 'answer/r11']);
    await store.forgetRequests(3000);
    expect(await messages()).toEqual(new Set(needed));
    expect(await offers()).toEqual([{ ref: 'answer/r11' }]);
    expect(await store.auditOf('r1')).toHaveLength(1);
  });

  test('hundreds are forgotten in one hour, also behind pages of messages of one moment that stay', async () => {
    await raw((db) => manyRequests(db, 300, NOW));
    await raw((db) => db.updateTable('messages').set({ at: 1000 }).execute());
    await store.forgetRequests(NOW - 149 * 60_000);
    expect(await store.requests({ limit: 500 })).toHaveLength(150);
    const left = await raw((db) => db.selectFrom('messages').select('key').execute());
    expect(left).toHaveLength(300);
    expect(Math.min(...left.map(({ key }) => Number(/\d+/.exec(key))))).toBe(151);
  });

  test('messages are forgotten with their incident; those of an open one stay, and so does a young test alert', async () => {
    const old = { cluster: 'off', openedAt: 1000, changedAt: 1000, news: [] } as unknown as Incident;
    await store.saveIncident({ ...old, id: 'a1', state: 'resolved' });
    await store.saveIncident({ ...old, id: 'a11', state: 'open' });
    await wish(['incident/a1/slack', 'incident/a1/slack/reminder/1', 'incident/a11/slack', 'card/r1']);
    await wish(['incident/test-1/slack'], 4000);
    await offer(['incident/a1', 'incident/a11']);
    await store.forgetIncidents(3000);
    expect(await messages()).toEqual(new Set(['incident/a11/slack', 'incident/test-1/slack', 'card/r1']));
    expect(await offers()).toEqual([{ ref: 'incident/a11' }]);
  });
});
