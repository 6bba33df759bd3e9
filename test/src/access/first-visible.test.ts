import { afterEach, beforeEach, expect, test } from 'vitest';
import type { ReadOnlyClient } from '../../../adapters/proxmox/client.ts';
import { listGuestTasks } from '../../../adapters/proxmox/tasks.ts';
import { openStore, type SqlStore } from '../../../adapters/store/index.ts';
import { firstVisibleRows } from '../../../src/access/first-visible.ts';
import { visibleRecords } from '../../../src/access/visible-records.ts';
import { type RequestViewer, redactedRecords } from '../../../src/access/visible-requests.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import type { ApiRead } from '../../../src/core/pve/api-reads.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { linesAtMost } from '../../../src/core/text/format.ts';
import { record, said } from '../../adapters/store/sample-records.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';

let store: SqlStore;
let made = 0;
beforeEach(async () => {
  store = await openStore({ file: ':memory:' });
  await store.lead(() => undefined);
});
afterEach(() => store.close());

/** Each request is newer than the one before. Its id is the name and a number from 0. */
async function ask(name: string, count: number, more: Partial<RequestRecord> = {}): Promise<void> {
  for (let n = 0; n < count; n++) {
    made += 1;
    const one = record(`${name}${n}`, [], { createdAt: made, expiresAt: NOW + made, ...more });
    await store.createRequest({ record: one, buttons: [], audit: [said(one.id, 'request', { cluster: one.cluster })] });
  }
}
const setFor = (hours: number): Partial<RequestRecord> => ({
  state: 'approved',
  plan: { ...record('').plan, at: { epochMs: NOW + hours * 3_600_000, zone: 'UTC' } },
});
const ofClusterOff = () =>
  visibleRecords(
    store,
    ({ cluster }) => cluster === 'off',
    () => ['off'],
  );
const list = (options = {}) => answerOf('approval list', options, fourNodes(), { records: ofClusterOff() });
const idsOn = ({ lines = [] }: Card) => lines.map((line) => cardTextAsString(line).split(' · ').at(-1));

test('approval list counts all open requests, and its pages hold each of them once', async () => {
  await ask('tonight', 1, setFor(2));
  await ask('weekend', 110, setFor(70));
  const first = await list();
  expect(first.title).toBe('111 requests, 0 waiting for approval');
  expect(idsOn(first)[0]).toBe('tonight0');
  expect(first.footer).toContain('approval list state:open page:2');
  const pages = await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map((page) => list({ page: String(page) })));
  expect(pages.flatMap(idsOn)).toHaveLength(111);
  expect(new Set(pages.flatMap(idsOn)).size).toBe(111);
  expect(pages.at(-1)?.footer).not.toContain('page:');
  expect((await list({ page: '9' })).title).toBe('No more requests found');
});

test('what needs a decision comes first, and never pushes the next run off the first page', async () => {
  await ask('weekend', 1, setFor(70));
  await ask('tonight', 1, setFor(2));
  await ask('waits', 20);
  await ask('unknown', 1, { state: 'in-doubt' });
  const ids = idsOn(await list());
  expect([ids[0], ids[1], ids.at(-1)]).toEqual(['unknown0', 'waits0', 'tonight0']);
});

test('the list of all requests keeps an old open one, and gives no count that it does not know', async () => {
  await ask('waits', 1);
  await ask('done', 15, { state: 'done' });
  expect((await list({ state: 'all' })).title).toBe('16 requests, 1 waiting for approval');
  await ask('later', 20, { state: 'done' });
  const card = await list({ state: 'all' });
  expect(card.title).toMatch(/^At least \d+ requests, 1 waiting for approval$/);
  expect(idsOn(card).slice(0, 2)).toEqual(['waits0', 'later19']);
});

test('the requests of a hidden cluster do not use up a limit, also when guests are hidden too', async () => {
  await ask('mine', 3, { state: 'done' });
  await ask('theirs', 30, { state: 'done', cluster: 'lab' });
  const sight = { isLimited: false, hidden: new Map(), hides: () => false };
  const viewer = { id: 'oscar', seesAll: false, sight: async () => sight } as unknown as RequestViewer;
  for (const records of [ofClusterOff(), redactedRecords(ofClusterOff(), viewer, (id) => store.request(id))]) {
    expect((await records.requests({ limit: 2 })).map(({ id }) => id)).toEqual(['mine2', 'mine1']);
    expect((await records.search({ limit: 5, skip: 1 })).map(({ id }) => id)).toEqual(['mine1', 'mine0']);
  }
});

test('a search that gives up among hidden rows says so, and so do the cards', async () => {
  const search = (rows: number) =>
    firstVisibleRows(
      { limit: 20 },
      async ({ limit }) => Array.from({ length: Math.min(limit, rows) }, () => undefined as never),
      () => undefined,
    );
  expect((await search(4999)).isCut).toBeUndefined();
  const cut = await search(9000);
  expect(cut.isCut).toBe(true);
  const records = { ...ofClusterOff(), search: async () => cut, requests: async () => cut };
  expect((await answerOf('audit show', {}, fourNodes(), { records })).title).toContain('INCOMPLETE');
  const { lines } = await answerOf('approval list', { state: 'all' }, fourNodes(), { records });
  expect(lines).toEqual([expect.stringContaining('Older requests were not searched')]);
});

test('the last run of a command is found behind any number of other runs', async () => {
  await ask('drain', 1, { state: 'done', command: 'node drain' });
  await ask('other', 3, { state: 'done' });
  expect(await store.requests({ commands: ['node drain'], limit: 2 })).toMatchObject([{ id: 'drain0' }]);
});

test.each([99, 100, 1000, 1500])('a guest’s create is found behind %i later tasks', async (later) => {
  const upid = (type: string, start: number) =>
    `UPID:ovh1:00000001:00000001:${start.toString(16)}:${type}:104:root@pam:`;
  const create = upid('vzcreate', 1_700_000_000);
  const rows = [...Array.from({ length: later }, (_, n) => upid('vzsnapshot', 1_700_009_000 - n)), create];
  const client = {
    get: async ({ query }: ApiRead) => ({
      data: rows.slice(0, Number(query?.['limit'])).map((one) => ({ upid: one })),
    }),
    attempt: () => ({}),
  } as unknown as ReadOnlyClient;
  expect(await listGuestTasks(client, 'ovh1', 104, ['vzcreate'], 0)).toEqual([create]);
});

test('lines that were left out are counted, and a list that fits gets no note', () => {
  expect(linesAtMost(['a', 'b'], 2)).toEqual(['a', 'b']);
  expect(linesAtMost(['a', 'b', 'c'], 2)).toEqual(['a', 'b', '… 1 more line']);
  expect(linesAtMost(['a', 'b', 'c'], 1, (more) => `# ${more}`)).toEqual(['a', '# … 2 more lines']);
});
