import { describe, expect, test } from 'vitest';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { readStoredAlert } from '../../../../src/core/alerts/stored-news.ts';
import { makeLog } from '../../../../src/core/log.ts';
import { answers, silent } from '../across-clusters/sample-news.ts';
import { ALL, CLUSTERS, openMultiClusterAlerting } from '../several-clusters.ts';

type Site = Awaited<ReturnType<typeof openMultiClusterAlerting>>;
const NODE = { kind: 'node-lost', incident: 'node/n1', text: 'Node lost' } as const;
const guest = (name: string) => ({ kind: 'guest-down', incident: name, cause: 'pool', text: `${name} down` }) as const;

const fail = (site: Site, news: Partial<News>, clusters = ['a']) =>
  site.report(clusters, () => ({ severity: 'critical', startedAt: site.seconds(), ...news }));
const recover = (site: Site, news: Partial<News>, clusters = ['a']) =>
  site.report(clusters, () => ({ ...news, severity: 'info', phase: 'ends', endedAt: site.seconds(), text: 'OK' }));
const heard = (site: Site) => site.notified.splice(0).map(({ by, text }) => `${by}: ${text.split('\n')[0] ?? ''}`);
const everywhere = (title: string) => [`chat: ${title}`, `pager: ${title}`];

async function expectOnceAfter(site: Site, minutes: number, title: string) {
  await site.pass(0);
  await site.pass(minutes - 1);
  expect(heard(site)).toEqual([]);
  await site.restart();
  await site.pass(1);
  expect(heard(site)).toEqual(everywhere(title));
  await site.pass(10);
  expect(heard(site)).toEqual([]);
}

describe('a node that comes and goes', () => {
  async function afterFlaps(minutes: number) {
    const site = await openMultiClusterAlerting();
    for (let flap = 0; flap < 6; flap += 1) {
      await fail(site, NODE);
      await site.pass(minutes);
      await site.acknowledge();
      await recover(site, NODE);
      await site.pass(4);
    }
    expect(heard(site)).toEqual(Array(3).fill(everywhere('Node lost')).flat());
    expect(site.pages.at(-1)).toMatch(/^phone ok/);
    return site;
  }

  test.each([
    [1, 5],
    [4, 8],
    [12, 15],
  ])('for %i min at a time is posted three times, and again when it stays for %i', async (minutes, wait) => {
    const site = await afterFlaps(minutes);
    await fail(site, NODE);
    await expectOnceAfter(site, wait, 'Node lost');
  });

  test('gets one message a day while the problem keeps coming back', async () => {
    const site = await afterFlaps(4);
    for (let flap = 0; flap < 30; flap += 1) {
      await fail(site, NODE);
      await recover(site, NODE);
      await site.pass(55);
    }
    expect(heard(site)).toEqual(everywhere('Node lost'));
  });

  test.each([
    ['with something new', 0, { parts: ['disk'] }],
    ['after a calm hour', 60, {}],
  ])('is posted at once when it fails %s', async (_, calm, more) => {
    const site = await afterFlaps(4);
    await site.pass(calm);
    await fail(site, { ...NODE, ...more });
    expect(heard(site)).toEqual(everywhere('Node lost'));
  });
});

test.each([
  [NODE, ['a']],
  [{ kind: 'cluster-blind', incident: 'blind', text: 'NO ANSWER' } as const, CLUSTERS],
])('the last card of $text is green only between the episodes that are held back', async (news, clusters) => {
  const site = await openMultiClusterAlerting();
  const notGreen = () => site.cards().flatMap(({ tone, title }) => (tone === 'good' ? [] : title));
  for (let flap = 0; flap < 5; flap += 1) {
    await fail(site, news, clusters);
    await site.pass(1);
    await recover(site, news, clusters.slice(0, -1));
    if (flap >= 3) expect([notGreen(), heard(site)]).toEqual([[`AGAIN: ${news.text}`], []]);
    if (flap === 4) await site.restart();
    await recover(site, news, clusters.slice(-1));
    await site.pass(1);
    expect(notGreen()).toEqual([]);
    heard(site);
  }
});

test('the debug log says once why an alert or a reminder is held back, and when it is posted', async () => {
  const lines: Record<string, string>[] = [];
  const log = makeLog('debug', { write: (line) => void lines.push(JSON.parse(line)) });
  const alerts = () => [{ slack: ALL, quiet: { from: '09:20', to: '09:10' } }];
  const site = await openMultiClusterAlerting({ parts: { log }, alerts });
  await fail(site, NODE);
  for (const minutes of [1, 10, 15, 1, 24 * 60 - 15]) await site.pass(minutes);
  const decisions = lines
    .filter(({ msg }) => msg === 'message judged')
    .map(({ message, decision, reason }) =>
      [message?.includes('reminder') ? 'reminder' : 'card', decision, reason].join(' '),
    );
  expect(decisions).toEqual([
    'card hold quiet-hours',
    'card post due',
    'reminder hold quiet-hours',
    'reminder post due',
  ]);
});

test('a part that has come back notifies when it stays', async () => {
  const site = await openMultiClusterAlerting();
  for (const parts of [[], ['disk'], [], ['disk']]) {
    heard(site);
    await fail(site, { ...NODE, parts });
    await site.pass(0.25);
  }
  await expectOnceAfter(site, 14.75, 'STILL OPEN: Node lost');
});

test('what outlasts the posted victim of a storm notifies as itself, and the log has each decision', async () => {
  const lines: Record<string, string>[] = [];
  const log = makeLog('debug', { write: (line) => void lines.push(JSON.parse(line)) });
  const site = await openMultiClusterAlerting({ parts: { log } });
  for (const name of ['web', 'db']) await fail(site, guest(name));
  await site.acknowledge();
  await site.pass(60);
  expect(heard(site)).toEqual(everywhere('web down'));
  await recover(site, guest('web'));
  await expectOnceAfter(site, 5, 'STILL OPEN: db down');
  const decisions = lines
    .filter(({ msg }) => msg === 'alert judged')
    .map(({ decision, reason }) => [decision, reason].join(' '));
  expect(decisions).toEqual(['post opened', 'hold same-cause', 'edit nothing-new', 'hold same-cause', 'post stays']);
});

test.each(['before', 'after'])(
  'a victim that has come back notifies once if the posted one recovers %s the acknowledgement',
  async (when) => {
    const site = await openMultiClusterAlerting();
    for (const name of ['web', 'db']) await fail(site, guest(name));
    await site.pass(1);
    await recover(site, { ...guest('db'), startedAt: site.seconds() - 60 });
    await site.pass(20);
    await fail(site, guest('db'));
    heard(site);
    if (when === 'after') {
      await site.acknowledge();
      await site.pass(60);
    }
    await recover(site, guest('web'));
    if (when === 'before') await site.acknowledge();
    await expectOnceAfter(site, 5, 'STILL OPEN: db down');
  },
);

test.each([
  [['a', 'b'], 'NO ANSWER (1 of 3 clusters)'],
  [['b', 'c'], 'NO ANSWER (1 of 3 clusters)'],
  [['a'], 'NO ANSWER from 2 clusters: b, c'],
])('when %j answer again, the rest of an acknowledged card notifies once', async (back, title) => {
  const site = await openMultiClusterAlerting();
  const blind = { kind: 'cluster-blind', incident: 'blind', text: 'NO ANSWER' } as const;
  await fail(site, blind, CLUSTERS);
  await site.acknowledge();
  await site.pass(7);
  heard(site);
  await recover(site, blind, back);
  await expectOnceAfter(site, 5, `STILL OPEN: ${title}`);
});

describe('an alert that an earlier release stored', () => {
  test.each([
    ['as found at the first look', 'existing'],
    ['existed when monitoring started', 'existing'],
    ['silenced: node n1, “planned work”', 'silenced'],
    ['planned: n1 is being updated by run k3f9', 'planned'],
    ['comes and goes: 3 drops within a day', 'recurring'],
    [undefined, undefined],
  ])('as "%s" is held as %s', (held, reason) => {
    expect(readStoredAlert({ held, news: [] } as unknown as Incident).heldFor).toBe(reason);
  });

  test.each([
    ['notifies once if it is down', [0, 1, 0], everywhere('STILL OPEN: Node lost'), 'open'],
    ['ends if it is OK', [0, 1], [], 'resolved'],
  ])('as flapping and acknowledged %s', async (_, order, expected, state) => {
    const site = await openMultiClusterAlerting();
    await fail(site, NODE);
    await site.acknowledge();
    await recover(site, NODE);
    const [alert] = await site.store.incidents({});
    const news = order.map((index) => alert!.news[index]!);
    await site.store.saveIncident({ ...alert!, state: 'open', flaps: 3, muted: undefined, news });
    heard(site);
    for (const minutes of [1, 5]) await site.pass(minutes);
    expect([heard(site), (await site.store.incident(alert!.id))?.state]).toEqual([expected, state]);
  });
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
