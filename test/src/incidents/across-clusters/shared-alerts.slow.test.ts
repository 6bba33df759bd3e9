import { expect, test } from 'vitest';
import { ALL, CLUSTERS, openMultiClusterAlerting } from '../several-clusters.ts';
import { filling, fine, full, offline, silent } from './sample-news.ts';

test('one cause in several clusters is one card and one page, which end with the last cluster, also across restarts', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], full);
  expect(site.titles()).toEqual(['Storage FULL']);
  await site.restart();
  await site.report(['b', 'c'], full);
  await site.report(['a'], fine);
  await site.restart();
  await site.report(['b'], fine);
  expect(site.titles()).toEqual(['Storage FULL (1 of 3 clusters)']);
  expect(site.pages).toEqual(['phone alerting: Storage FULL']);
  await site.report(['c'], fine);
  expect(site.titles()).toEqual(['Resolved: Storage is OK (3 clusters)']);
  expect(site.pages.slice(1)).toEqual(['phone ok: Resolved: Storage is OK (3 clusters)']);
});

test('one cause in several clusters notifies once when it gets worse, and once for each further step', async () => {
  const site = await openMultiClusterAlerting();
  for (const news of [filling(1), filling(2), full]) {
    await site.report(CLUSTERS, news);
    await site.pass(5);
  }
  expect(site.titles().map((title) => title.split(/[ :]/)[0])).toEqual(['Storage', 'WORSE', 'WORSE']);
  expect(site.pages).toHaveLength(1);
});

test('one cause in several clusters notifies when a cluster joins with something worse', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], filling(1));
  await site.report(['b', 'c'], full);
  await site.pass(1);
  expect(site.titles()).toEqual(['Storage FULL (3 clusters)', 'NEW: Storage FULL (3 clusters)']);
  expect(site.pages).toHaveLength(1);
});

test('one cause in several clusters has three reminders in all', async () => {
  const site = await openMultiClusterAlerting();
  for (const cluster of CLUSTERS) {
    await site.report([cluster], full);
    await site.pass(6);
  }
  for (let step = 0; step < 80; step += 1) await site.pass(5);
  expect(site.titles().filter((title) => title.startsWith('STILL OPEN'))).toHaveLength(3);
});

test('one cause in several clusters has one reminder where several clusters do not answer', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(CLUSTERS, silent(site.seconds(), { severity: 'critical' }));
  for (let step = 0; step < 80; step += 1) await site.pass(5);
  const reminders = site.cards().filter(({ title }) => title.startsWith('STILL OPEN'));
  expect(reminders.map(({ lines }) => lines?.[1])).toEqual(['This is the last reminder.']);
});

test('one cause in several clusters calls once more for the clusters that join after the acknowledgement', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], full);
  await site.acknowledge();
  await site.report(['b', 'c'], full);
  await site.pass(10);
  expect(site.titles()).toEqual(['Storage FULL (3 clusters)', 'NEW: Storage FULL (3 clusters)']);
  expect(site.pages.map((page) => page.split(':')[0])).toEqual([
    'phone alerting',
    'phone acknowledged',
    'phone alerting',
  ]);
});

test('one cause in several clusters reaches each channel and pager with its own clusters alone', async () => {
  const site = await openMultiClusterAlerting({
    alerts: (cluster) => [{ slack: ALL }, ...(cluster === 'c' ? [{ slack: 'C0000OWN' }] : [])],
    pagers: { phone: {}, own: { clusters: ['c'] } },
  });
  for (const cluster of CLUSTERS) await site.report([cluster], full);
  expect(site.titles()).toEqual(['Storage FULL (3 clusters)']);
  expect(site.cards('C0000OWN')).toMatchObject([
    { title: 'Storage FULL', footer: expect.stringContaining('cluster c') },
  ]);
  await site.report(['c'], fine);
  expect(site.titles('C0000OWN')).toEqual(['Resolved: Storage is OK']);
  expect(site.pages).toEqual([
    'phone alerting: Storage FULL',
    'own alerting: Storage FULL',
    'own ok: Resolved: Storage is OK',
  ]);
});

test('one cause in several clusters calls the people of a cluster whom the card has not mentioned', async () => {
  const site = await openMultiClusterAlerting({
    alerts: (cluster) => [{ slack: ALL, mentions: [cluster === 'a' ? 'S000AAAA' : 'S000REST'] }],
  });
  for (const cluster of CLUSTERS) await site.report([cluster], offline);
  expect(site.cards()).toHaveLength(2);
  expect(site.cards()[1]?.mentions).toContain('S000REST');
});
