import { afterAll, expect, onTestFinished, test } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { makeLog } from '../../../src/core/log.ts';
import { Inbox } from '../../../src/spread/inbox.ts';
import { waitUntilNewsAreRead } from '../../../src/spread/letters.ts';
import { startPostgres } from '../../support/fakes/postgres.ts';

const postgres = await startPostgres();
afterAll(() => postgres?.stop());

const NEWS = { reader: 'leader', cluster: 'off', topic: 'news' } as const;

async function member() {
  const url = await postgres!.fresh();
  const store = await openStore({ url });
  onTestFinished(() => store.close());
  return { ...(await store.join({ url, clusters: ['off'], onSessionLost() {}, onBell() {} }))!, store };
}

test.skipIf(!postgres)('an owner can wait until the leader has read all its news, unless it stops', async () => {
  const { store, send } = await member();
  for (const n of [1, 2]) await send(NEWS, { n });
  const readsOne = async () => store.letters.forget((await store.letters.next(NEWS))!.id);
  const parts = { store, clock: { now: () => 0, wait: readsOne } };
  expect(await waitUntilNewsAreRead('off', parts, AbortSignal.abort())).toBe(false);
  expect(await waitUntilNewsAreRead('off', parts, new AbortController().signal)).toBe(true);
  expect(await store.letters.addresses()).toEqual([]);
});

test.skipIf(!postgres)(
  'a letter that cannot be dealt with is logged and kept, and those behind it keep their order',
  async () => {
    const { store, send } = await member();
    for (const n of [1, 2, 3]) await send(NEWS, { n });
    let now = 0;
    const read: number[] = [];
    const logged: string[] = [];
    const log = makeLog('error', { write: (line) => logged.push(line) });
    const clock = { now: () => now, wait: async () => undefined };
    const onBroken = (error: unknown) => expect.fail(String(error));
    const inbox = new Inbox<{ n: number }>({ store, clock, log, onBroken }, async (_, { n }) => {
      if (n === 2 && now === 0) throw new Error('not now');
      read.push(n);
    });
    await inbox.read(NEWS);
    await inbox.read(NEWS);
    expect([read, logged]).toEqual([[1], [expect.stringContaining('not now')]]);
    now = 10_000;
    await Promise.all([inbox.read(NEWS), inbox.read(NEWS)]);
    expect(read).toEqual([1, 2, 3]);
    expect(await store.letters.addresses()).toEqual([]);
  },
);
