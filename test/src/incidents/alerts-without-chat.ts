import { openStore } from '../../../adapters/store/index.ts';
import { configSchema } from '../../../src/config/schema.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { ChatPlace } from '../../../src/core/chat/chat.ts';
import { makeLog } from '../../../src/core/log.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { Incidents } from '../../../src/incidents/incidents.ts';
import { Pagers } from '../../../src/incidents/pagers.ts';
import type { IncidentParts } from '../../../src/incidents/parts.ts';
import { listen } from '../../support/platforms/loopback.ts';

/** Alerts and a pager without a chat or a cluster, quick enough to live through a night for every kind of news. */

export const textOf = ({ title, lines = [] }: Card): string => [title, ...lines.map(cardTextAsString)].join('\n');

export async function openAlerting(
  settings: {
    alerts?: object[];
    fields?: object;
    outcomes?: IncidentParts['outcomes'];
    isNew?: true;
    monitoring?: Pick<IncidentParts, 'exceptions' | 'marks'>;
  } = {},
) {
  const pages: Record<string, unknown>[] = [];
  const service = await listen(({ body }) => {
    pages.push(JSON.parse(String(body)));
    return { status: 200 };
  });
  const config = configSchema.parse({
    clusters: {
      off: { urls: ['https://127.0.0.1:8006'], token: 'a@pve!b=c', channels: ['alerts'], alerts: settings.alerts },
    },
    pagers: { phone: { url: `http://127.0.0.1:${service.port}/`, fields: settings.fields } },
  });
  const store = await openStore({ file: ':memory:' });
  await store.lead(() => undefined);
  if (!settings.isNew) await store.saveSetting('incidents/off/baseline', JSON.stringify({ since: 0, until: 0 }));
  let now = Date.UTC(2026, 10, 21, 1);
  const clock = { now: () => now, wait: async () => undefined };
  /** Messages of the channel that notified, as they were when they were posted. */
  const notified: Card[] = [];
  const outbox = {
    async show(key: string, place: ChatPlace, card: Card) {
      const isAlarm = key.startsWith('incident/') && !key.includes('/reminder/') && place.thread === undefined;
      if (isAlarm && !(await store.message(key))) notified.push(card);
      await store.queueMessage({ key, place, card, at: now });
      const { posted = { ...place, message: key }, version } = (await store.message(key))!;
      await store.markDelivered(key, posted, version);
    },
    firstTryResult: async () => ({}),
  };
  const log = makeLog('error');
  const incidents = new Incidents({
    config,
    store,
    clock,
    outbox,
    log,
    outcomes: settings.outcomes,
    ...settings.monitoring,
    known: () => true,
    nameOf: String,
  });
  const card: Incidents['card'] = (incident, escalation) => incidents.card(incident, escalation);
  const pagers = new Pagers({ config, store, clock, log, card, notices: { post: async () => undefined } as never });
  const open = () => store.incidents({ states: ['open'] });
  return {
    incidents,
    store,
    pages,
    open,
    seconds: () => now / 1000,
    async hears(...news: News[]) {
      await incidents.take('off', news);
      await pagers.pass();
    },
    async passes(minutes: number) {
      now += minutes * 60_000;
      await incidents.tick();
      await pagers.pass();
    },
    async acknowledges() {
      for (const { id, acknowledged } of await open()) if (!acknowledged) await incidents.acknowledge(id, 'oscar');
      await pagers.pass();
    },
    /** What has notified and woken somebody since the last call. */
    told: () => ({
      chat: notified.splice(0).map(textOf),
      phone: pages
        .splice(0)
        .flatMap(({ state, title, message }) => (state === 'alerting' ? [`${title}\n${message}`] : [])),
    }),
    /** Every alert is over, so that the next story begins on a calm cluster. */
    async forget() {
      for (const one of await open()) await store.saveIncident({ ...one, state: 'resolved', resolvedAt: now });
      now += 2 * 86_400_000;
      notified.length = 0;
      pages.length = 0;
    },
    async close() {
      await service.close();
      await store.close();
    },
  };
}

export type Alerting = Awaited<ReturnType<typeof openAlerting>>;
