import { onTestFinished } from 'vitest';
import { openStore } from '../../../adapters/store/index.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import type { RemoteStorage } from '../../../src/core/backups/backups.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { ChatPlace } from '../../../src/core/chat/chat.ts';
import { makeLog } from '../../../src/core/log.ts';
import { Incidents } from '../../../src/incidents/incidents.ts';
import { Pagers } from '../../../src/incidents/pagers.ts';
import type { IncidentParts } from '../../../src/incidents/parts.ts';
import { withWording } from '../../support/fakes/wording.ts';
import { listen } from '../../support/platforms/loopback.ts';
import { textOf } from './alerts-without-chat.ts';

/** The alerts and pagers of the clusters a, b and c, without a chat or monitoring. Tests write the news. */

export const ALL = 'C0000ALL';
export const CLUSTERS = ['a', 'b', 'c'];

interface Settings {
  readonly parts?: Partial<Pick<IncidentParts, 'log' | 'lastSeen' | 'marks'>>;
  readonly alerts?: (cluster: string) => object[];
  readonly pagers?: Record<string, object>;
  /** The settings of each cluster's storage `pbs`. */
  readonly storage?: (cluster: string) => RemoteStorage['settings'];
}

/** The card of a group says only in its table what is wrong with each member. */
const textWithTable = (card: Card): string =>
  [textOf(card), ...(card.table?.rows ?? []).map((row) => row.join('  '))].join('\n');

export async function openMultiClusterAlerting(settings: Settings = {}) {
  const { alerts = () => [{ slack: ALL }], pagers: wanted = { phone: {} } } = settings;
  const { storage = () => ({ server: 'pbs.example', datastore: 'main' }) } = settings;
  const pages: string[] = [];
  /** These are the new channel messages and the alarms, as they read when they were sent. */
  const notified: { by: 'chat' | 'pager'; text: string }[] = [];
  const service = await listen(({ body }) => {
    const { to, state, title, message } = JSON.parse(String(body)) as Record<
      'to' | 'state' | 'title' | 'message',
      string
    >;
    if (state === 'alerting') notified.push({ by: 'pager', text: `${title}\n${message}` });
    pages.push(`${to} ${state}: ${title}`);
    return { status: 200 };
  });
  const url = `http://127.0.0.1:${service.port}/`;
  const config = configSchema.parse({
    clusters: Object.fromEntries(
      CLUSTERS.map((name) => [name, { urls: ['https://127.0.0.1:8006'], token: 'a@pve!b=c', alerts: alerts(name) }]),
    ),
    pagers: Object.fromEntries(Object.entries(wanted).map(([to, more]) => [to, { url, fields: { to }, ...more }])),
  });
  const store = await openStore({ file: ':memory:' });
  onTestFinished(async () => void (await Promise.all([service.close(), store.close()])));
  await store.lead(() => undefined);
  for (const name of CLUSTERS)
    await store.saveSetting(`incidents/${name}/baseline`, JSON.stringify({ since: 0, until: 0 }));

  let now = Date.UTC(2026, 10, 21, 9);
  const clock = { now: () => now, wait: async () => undefined };
  const messages = new Map<string, { place: ChatPlace; card: Card }>();
  const outbox = {
    async show(key: string, place: ChatPlace, card: Card) {
      if (key.startsWith('incident/') && !messages.has(key) && !place.thread)
        notified.push({ by: 'chat', text: textWithTable(card) });
      if (key.startsWith('incident/')) messages.set(key, { place, card });
      await store.queueMessage({ key, place, card, at: now });
      const { posted = { ...place, message: key }, version } = (await store.message(key))!;
      await store.markDelivered(key, posted, version);
    },
    firstTryResult: async () => ({}),
  };
  const parts = { config, store, clock, log: makeLog('error'), ...settings.parts };
  const remoteStorages = (cluster: string) => [{ id: 'pbs', type: 'pbs', settings: storage(cluster) }];
  async function start() {
    const incidents = new Incidents({ ...parts, outbox, remoteStorages, known: () => true, nameOf: String });
    await incidents.resume();
    for (const name of CLUSTERS) await incidents.take(name, []);
    return { incidents, pagers: new Pagers({ ...parts, ...incidents.forPagers, notices: { post: async () => {} } }) };
  }
  let bot = await start();
  const cards = (channel = ALL) =>
    [...messages.values()].flatMap(({ place, card }) => (place.channel === channel ? [card] : []));
  return {
    pages,
    notified,
    store,
    /** These are the messages of a channel as they stand now, thread lines among them. */
    cards,
    titles: (channel = ALL) => cards(channel).map(({ title }) => title),
    seconds: () => now / 1000,
    /** The clusters report it at the same moment. */
    async report(clusters: readonly string[], news: (cluster: string) => Partial<News>) {
      const common = { severity: 'error', phase: 'opens', at: now / 1000 } as const;
      function take(cluster: string) {
        const { title, ...given } = news(cluster);
        const worded = withWording({ ...common, cluster, ...given } as News);
        return bot.incidents.take(cluster, [{ ...worded, title: title ?? worded.title }]);
      }
      await Promise.all(clusters.map(take));
      await bot.pagers.pass();
    },
    async pass(minutes: number) {
      now += minutes * 60_000;
      await bot.incidents.tick();
      await bot.pagers.pass();
    },
    async acknowledge() {
      for (const { id, acknowledged, held } of await store.incidents({ states: ['open'] }))
        if (!acknowledged && !held) await bot.incidents.acknowledge(id, 'oscar');
      await bot.pagers.pass();
    },
    async restart() {
      bot = await start();
    },
  };
}
