import { expect, test } from 'vitest';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { openMultiClusterAlerting } from '../several-clusters.ts';
import { answers, filling, fine, full, silent } from './sample-news.ts';

test('one cause in several clusters ends with the gap of each cluster that did not answer, the longest first', async () => {
  const site = await openMultiClusterAlerting();
  const since = site.seconds();
  await site.report(['a', 'b'], silent(since));
  await site.pass(4);
  await site.report(['a'], answers(since, site.seconds()));
  await site.pass(50);
  await site.report(['b'], answers(since, site.seconds()));
  const [{ lines = [], table } = {}] = site.cards();
  expect(lines.slice(0, 2).map(cardTextAsString)).toEqual([
    expect.stringMatching(/^Not monitored from about .*09:00.* to .*09:54/),
    'That is the longest gap, of cluster b. The table has each one.',
  ]);
  expect(table?.rows.map(([cluster, , state]) => [cluster, state].join(': '))).toEqual([
    'b: It answers; not monitored for 54 min',
    'a: It answers; not monitored for 4 min',
  ]);
});

test('one cause in several clusters gives its reminder no age where only an alert without reminders is left', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], full);
  await site.report(['b'], filling(1));
  await site.pass(16);
  await site.report(['a'], fine);
  expect(site.titles()).toContain('STILL OPEN: Storage at step 1 (1 of 2 clusters)');
});

test('several clusters that refuse the token at once are not said to give no answer', async () => {
  const site = await openMultiClusterAlerting();
  const advice = { id: 'renew-token', says: 'check its rights.', needs: [] };
  await site.report(['a', 'b'], silent(site.seconds(), { text: 'API token lacks RIGHTS', advice }));
  expect(site.titles()).toEqual([expect.stringContaining('API token lacks RIGHTS (2 clusters)')]);
  expect(JSON.stringify(site.cards())).not.toContain('power');
});
