import { expect, test } from 'vitest';
import { firstVisibleRows } from '../../../src/access/first-visible.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import { fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { openRequestStore } from './request-store.ts';

test('a search that gives up among hidden rows says so, and so do the cards', async () => {
  const { ofClusterOff } = await openRequestStore();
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
