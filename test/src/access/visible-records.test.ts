import { expect, test } from 'vitest';
import { type RequestViewer, redactedRecords } from '../../../src/access/visible-requests.ts';
import { openRequestStore } from './request-store.ts';

test('the requests of a hidden cluster do not use up a limit, also when guests are hidden too', async () => {
  const { store, ask, ofClusterOff } = await openRequestStore();
  await ask('mine', 3, { state: 'done' });
  await ask('theirs', 30, { state: 'done', cluster: 'lab' });
  const sight = { isLimited: false, hidden: new Map(), hides: () => false };
  const viewer = { id: 'oscar', seesAll: false, sight: async () => sight } as unknown as RequestViewer;
  for (const records of [ofClusterOff(), redactedRecords(ofClusterOff(), viewer, (id) => store.request(id))]) {
    expect((await records.requests({ limit: 2 })).map(({ id }) => id)).toEqual(['mine2', 'mine1']);
    expect((await records.search({ limit: 5, skip: 1 })).map(({ id }) => id)).toEqual(['mine1', 'mine0']);
  }
});

test('the last run of a command is found behind any number of other runs', async () => {
  const { store, ask } = await openRequestStore();
  await ask('drain', 1, { state: 'done', command: 'node drain' });
  await ask('other', 3, { state: 'done' });
  expect(await store.requests({ commands: ['node drain'], limit: 2 })).toMatchObject([{ id: 'drain0' }]);
});
