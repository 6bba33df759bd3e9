import { expect, test } from 'vitest';
import { silent } from '../across-clusters/sample-news.ts';
import { openMultiClusterAlerting } from '../several-clusters.ts';

test('the thread has no line for a problem that has only lasted longer, but one for each change', async () => {
  const site = await openMultiClusterAlerting();
  const since = site.seconds();
  await site.report(['a'], silent(since, { text: 'NO ANSWER' }));
  await site.pass(3);
  const title = ['NO ANSWER', { says: ' for 5 min', isAge: true }] as const;
  const later = { phase: 'goes-on', severity: 'critical', text: 'NO ANSWER for 5 min', title } as const;
  await site.report(['a'], silent(since, later));
  await site.restart();
  expect(site.titles()).toEqual(['NO ANSWER for 5 min', 'WORSE: NO ANSWER for 5 min']);
  await site.report(['a'], silent(since, { phase: 'goes-on', severity: 'critical', text: 'Its token is refused' }));
  expect(site.titles().slice(2)).toContain('Its token is refused');
});
