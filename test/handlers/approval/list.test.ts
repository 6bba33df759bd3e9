import { expect, test } from 'vitest';
import type { Card } from '../../../src/core/chat/card.ts';
import type { RequestRecord } from '../../../src/core/plans/request.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { record } from '../../adapters/store/sample-records.ts';
import { openRequestStore } from '../../src/access/request-store.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { historyOfStop } from './sample-history.ts';

const setFor = (hours: number): Partial<RequestRecord> => ({
  state: 'approved',
  plan: { ...record('').plan, at: { epochMs: NOW + hours * 3_600_000, zone: 'UTC' } },
});
const idsOn = ({ lines = [] }: Card) => lines.map((line) => cardTextAsString(line).split(' · ').at(-1));

test('approval list counts all open requests, and its pages hold each of them once', async () => {
  const { ask, list } = await openRequestStore();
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

test('approval list shows urgent requests first, and never pushes the next run off the first page', async () => {
  const { ask, list } = await openRequestStore();
  await ask('weekend', 1, setFor(70));
  await ask('tonight', 1, setFor(2));
  await ask('waits', 20);
  await ask('unknown', 1, { state: 'in-doubt' });
  const ids = idsOn(await list());
  expect([ids[0], ids[1], ids.at(-1)]).toEqual(['unknown0', 'waits0', 'tonight0']);
});

test('the list of all requests keeps an old open one, and gives no count that it does not know', async () => {
  const { ask, list } = await openRequestStore();
  await ask('waits', 1);
  await ask('done', 15, { state: 'done' });
  expect((await list({ state: 'all' })).title).toBe('16 requests, 1 waiting for approval');
  await ask('later', 20, { state: 'done' });
  const card = await list({ state: 'all' });
  expect(card.title).toMatch(/^At least \d+ requests, 1 waiting for approval$/);
  expect(idsOn(card).slice(0, 2)).toEqual(['waits0', 'later19']);
});

test('what waits is listed with who asked and until when, and leads to its card', async () => {
  const card = await answerOf('approval list', {}, fourNodes(), { records: await historyOfStop() });
  expect(card.title).toBe('1 request waiting for approval');
  expect(card.lines?.map(cardTextAsString)).toEqual([
    'Stop CT 117 wiki on ovh2: asked by alice 14:00 CET, open until 15:00 CET (less than 1 h left) · r-1',
  ]);
  expect((await answerOf('approval list', {}, fourNodes())).title).toBe('No pending requests');
});
