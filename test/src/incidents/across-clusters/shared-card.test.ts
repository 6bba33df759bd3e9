import { describe, expect, test } from 'vitest';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { ALL, CLUSTERS, openMultiClusterAlerting } from '../several-clusters.ts';

const storage = (more: Partial<News>) => () => ({ incident: 'storage/pbs', facts: { storage: 'pbs' }, ...more });
const offline = storage({ kind: 'storage-offline', text: 'Storage NOT AVAILABLE' });
const full = storage({ kind: 'storage-full', severity: 'critical', text: 'Storage FULL' });
const filling = (step: number) =>
  storage({ kind: 'storage-full', severity: 'warning', parts: [`step ${step}`], text: `Storage at step ${step}` });
const fine = storage({ kind: 'storage-ok', severity: 'info', phase: 'ends', text: 'Storage is OK' });
const silent =
  (startedAt: number, more: Partial<News> = {}) =>
  (cluster: string): Partial<News> => ({
    kind: 'cluster-blind',
    incident: 'blind',
    startedAt,
    text: `NO ANSWER from ${cluster}`,
    ...more,
  });
const answers = (startedAt: number, endedAt?: number) =>
  silent(startedAt, { kind: 'cluster-seen', severity: 'info', phase: 'ends', text: 'It answers', endedAt });

describe('one cause in several clusters', () => {
  test('is one card and one page, which end with the last cluster, also across restarts', async () => {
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

  test('notifies once when it gets worse, and once for each further step', async () => {
    const site = await openMultiClusterAlerting();
    for (const news of [filling(1), filling(2), full]) {
      await site.report(CLUSTERS, news);
      await site.pass(5);
    }
    expect(site.titles().map((title) => title.split(/[ :]/)[0])).toEqual(['Storage', 'WORSE', 'WORSE']);
    expect(site.pages).toHaveLength(1);
  });

  test('notifies when a cluster joins with something worse', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(['a'], filling(1));
    await site.report(['b', 'c'], full);
    await site.pass(1);
    expect(site.titles()).toEqual(['Storage FULL (3 clusters)', 'NEW: Storage FULL (3 clusters)']);
    expect(site.pages).toHaveLength(1);
  });

  test('has three reminders in all', async () => {
    const site = await openMultiClusterAlerting();
    for (const cluster of CLUSTERS) {
      await site.report([cluster], full);
      await site.pass(6);
    }
    for (let step = 0; step < 80; step += 1) await site.pass(5);
    expect(site.titles().filter((title) => title.startsWith('STILL OPEN'))).toHaveLength(3);
  });

  test('has one reminder where several clusters do not answer', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(CLUSTERS, silent(site.seconds(), { severity: 'critical' }));
    for (let step = 0; step < 80; step += 1) await site.pass(5);
    const reminders = site.cards().filter(({ title }) => title.startsWith('STILL OPEN'));
    expect(reminders.map(({ lines }) => lines?.[1])).toEqual(['This is the last reminder.']);
  });

  test('ends with the gap of each cluster that did not answer, the longest first', async () => {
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

  test('gives its reminder no age where only an alert without reminders is left', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(['a'], full);
    await site.report(['b'], filling(1));
    await site.pass(16);
    await site.report(['a'], fine);
    expect(site.titles()).toContain('STILL OPEN: Storage at step 1 (1 of 2 clusters)');
  });

  test('calls once more for the clusters that join after the acknowledgement', async () => {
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

  test('reaches each channel and pager with its own clusters alone', async () => {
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

  test('is known by the address of the server where only some clusters have its fingerprint', async () => {
    const site = await openMultiClusterAlerting({
      storage: (cluster) => ({ server: 'pbs', ...(cluster === 'a' && { fingerprint: 'AB' }) }),
    });
    await site.report(CLUSTERS, offline);
    expect(site.titles()).toEqual(['Storage NOT AVAILABLE (3 clusters)']);
  });

  test('calls the people of a cluster whom the card has not mentioned', async () => {
    const site = await openMultiClusterAlerting({
      alerts: (cluster) => [{ slack: ALL, mentions: [cluster === 'a' ? 'S000AAAA' : 'S000REST'] }],
    });
    for (const cluster of CLUSTERS) await site.report([cluster], offline);
    expect(site.cards()).toHaveLength(2);
    expect(site.cards()[1]?.mentions).toContain('S000REST');
  });
});

describe('problems that only look alike are posted each', () => {
  test('a lost node here and one there', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(['a', 'b'], () => ({
      kind: 'node-lost',
      severity: 'critical',
      incident: 'node/pve1',
      text: 'Node lost',
    }));
    expect([site.titles().length, site.pages.length]).toEqual([2, 2]);
  });

  test('storages on two servers that have the same private address', async () => {
    const site = await openMultiClusterAlerting({
      storage: (cluster) => ({ server: '192.168.1.9', fingerprint: cluster }),
    });
    await site.report(['a', 'b'], offline);
    expect(site.titles()).toHaveLength(2);
  });

  test('a server that dies after one cluster has missed it for an hour', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(['a'], offline);
    await site.pass(60);
    await site.report(['b', 'c'], offline);
    expect(site.titles()).toEqual(['Storage NOT AVAILABLE', 'Storage NOT AVAILABLE (2 clusters)']);
  });

  test('a site that falls silent ten minutes after another', async () => {
    const site = await openMultiClusterAlerting();
    await site.report(['a'], silent(site.seconds()));
    await site.pass(10);
    await site.report(['b'], silent(site.seconds()));
    expect(site.titles()).toEqual(['NO ANSWER from a', 'NO ANSWER from b']);
  });
});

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

describe('a line that drops every three hours', () => {
  async function afterDrops(count: number, more: Partial<News> = {}) {
    const site = await openMultiClusterAlerting();
    for (let drop = 0; drop < count; drop += 1) {
      const since = site.seconds() - 120;
      await site.report(['a'], silent(since, more));
      await site.pass(2);
      await site.report(['a'], answers(since));
      await site.pass(178);
      await site.restart();
    }
    return { site, before: site.titles().length };
  }

  test('is posted twice a day', async () => {
    // The first alert has a line in its thread.
    expect((await afterDrops(8)).before).toBe(3);
    expect((await afterDrops(16)).before).toBe(5);
  });

  test('is posted when it stays down for longer than before', async () => {
    const { site, before } = await afterDrops(3);
    await site.report(['a'], silent(site.seconds()));
    await site.pass(4);
    expect(site.titles().slice(before)).toEqual([]);
    await site.pass(1);
    expect(site.titles().slice(before)).toEqual(['NO ANSWER from a']);
  });

  test('pages as soon as it is worse than before', async () => {
    const { site, before } = await afterDrops(3);
    const since = site.seconds() - 120;
    await site.report(['a'], silent(since));
    await site.pass(3);
    await site.report(['a'], silent(since, { severity: 'critical', phase: 'goes-on' }));
    expect(site.titles().slice(before)).toEqual(['NO ANSWER from a']);
    expect(site.pages).toEqual(['phone alerting: NO ANSWER from a']);
  });

  test('pages as soon as it is critical, also if those before were', async () => {
    const { site } = await afterDrops(3, { severity: 'critical' });
    site.pages.length = 0;
    await site.report(['a'], silent(site.seconds(), { severity: 'critical' }));
    expect(site.pages).toEqual(['phone alerting: NO ANSWER from a']);
    expect(site.cards().at(-1)?.lines).toContain('Comes and goes: 4 drops within a day. Each critical one is posted.');
  });
});

test('nodes that crashed together are named as nodes, and not by the keys of their alerts', async () => {
  const site = await openMultiClusterAlerting();
  for (const node of ['pve1', 'pve3'])
    await site.report(['a'], () => ({ kind: 'node-crashed', incident: `crash/${node}/1799832006`, node, text: node }));
  expect(site.titles()[0]).toContain('Node CRASHED: pve1, pve3');
});
