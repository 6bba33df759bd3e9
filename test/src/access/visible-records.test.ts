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

test('a request in a hidden cluster cannot be opened, nor its audit, by its id or by the number of an entry', async () => {
  const { ask, ofClusterOff } = await openRequestStore();
  await ask('mine', 1);
  await ask('theirs', 1, { cluster: 'lab' });
  const records = ofClusterOff();

  expect((await records.request('mine0')).id).toBe('mine0');
  await expect(records.request('theirs0')).rejects.toMatchObject({ failure: { kind: 'not-found' } });
  await expect(records.run('theirs0')).rejects.toMatchObject({ failure: { kind: 'not-found' } });
  const audits = await Promise.all(['mine0', '1', 'theirs0', '2'].map((id) => records.audit(id)));
  expect(audits.map((entries) => entries.map(({ id }) => id))).toEqual([['mine0'], ['mine0'], [], []]);
});
