import { expect, test } from 'vitest';
import { create, onEachEngine, place, store, vote } from './sample-records.ts';

await onEachEngine(() => {
  test('a newer wish for a message replaces the older and keeps it undelivered', async () => {
    const card = (title: string) => ({ title, tone: 'plain' as const });
    await store.queueMessage({ key: 'b', place, card: card('b1'), at: 2 });
    await store.queueMessage({ key: 'a', place, card: card('a1'), at: 1 });
    expect((await store.undelivered()).map((one) => one.key)).toEqual(['a', 'b']);
    await store.markSending('a');
    expect(await store.message('a')).toMatchObject({ version: 1, perhaps: true });
    const read = (await store.message('a'))!;
    await store.queueMessage({ key: 'a', place, card: card('a2'), at: 3 });
    const posted = { platform: 'slack', channel: 'C1', message: '1.1' } as const;
    await store.markDelivered('a', posted, read.version);
    expect(await store.message('a')).toMatchObject({ card: { title: 'a2' }, version: 2, posted, perhaps: false });
    expect((await store.undelivered()).map((one) => one.key)).toEqual(['a', 'b']);
    await store.markDelivered('a', posted, 2);
    await store.markDelivered('a', posted, 1);
    expect((await store.undelivered()).map((one) => one.key)).toEqual(['b']);
  });

  test('the message of a request is known with the request', async () => {
    await create('r1');
    const posted = { platform: 'slack', channel: 'C1', message: '1.1' } as const;
    await store.queueMessage({ key: 'card/r1', place, card: { title: 'x', tone: 'plain' }, at: 1 });
    await store.markDelivered('card/r1', posted, 1);
    expect((await store.request('r1'))?.posted).toEqual(posted);
  });

  test('what was never posted for too long is a dead letter, and everything is counted', async () => {
    expect(await store.counts()).toEqual({ requests: [], votes: [], backlog: 0 });
    const card = { title: 'x', tone: 'plain' } as const;
    for (const [key, at] of [
      ['new', 900],
      ['old', 100],
      ['older', 50],
      ['there', 10],
    ] as const)
      await store.queueMessage({ key, place, card, at });
    await store.markSending('older');
    await store.markDelivered('there', { platform: 'slack', channel: 'C1', message: '1.1' }, 1);
    expect((await store.deadLetters(500, 10)).map(({ key, at }) => [key, at])).toEqual([
      ['older', 50],
      ['old', 100],
    ]);
    expect(await store.deadLetters(500, 1)).toHaveLength(1);
    await create('r1');
    await store.vote('r1', vote('alice'), []);
    expect(await store.counts()).toEqual({
      requests: [{ cluster: 'off', command: 'ct create', state: 'waiting', count: 1 }],
      votes: [{ kind: vote('alice').kind, count: 1 }],
      backlog: 3,
      waitingSince: 50,
    });
  });

  test('a long outage leaves no message behind', async () => {
    for (let n = 0; n < 260; n += 1)
      await store.queueMessage({ key: `k${n}`, place, card: { title: 'x', tone: 'plain' }, at: n });
    expect(await store.undelivered()).toHaveLength(260);
  });
});
