import { createHash } from 'node:crypto';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { demoWorld } from '../../../adapters/simulator/cluster/demo-world.ts';
import { demoTroubles } from '../../../adapters/simulator/troubles.ts';
import { adviceOf, worded } from '../../../src/core/alerts/advice.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import type { Card, CardText } from '../../../src/core/chat/card.ts';
import { cardTextParts } from '../../../src/core/text/card-text.ts';
import { visibleIncident } from '../../../src/incidents/visible-incident.ts';
import { PROXY } from '../../handlers/proxy/sample-proxy.ts';
import { openAlerting } from '../../src/incidents/alerts-without-chat.ts';
import { openWorld, type World } from '../../support/fakes/bot-world.ts';
import { withConfusingNames } from '../../support/fakes/confusing-names.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { listen } from '../../support/platforms/loopback.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

let world: World;

async function goesOn(times: number, seconds: number): Promise<void> {
  for (let n = 0; n < times; n += 1) {
    world.clock.passes(seconds * 1000);
    world.tasks.passes(seconds * 1000);
    world.simulator.haRound();
    await world.polls();
  }
  await world.settled();
}

test('a node named proxmox erases no advice about Proxmox, and a hidden guest 502 no error 502', async () => {
  const { folder: directory, put } = openTempFolder();
  put(
    'site.cedar',
    `@id("site.hidden") forbid (principal == Person::"oscar", action == Action::"guest.see", resource is Guest)
     when { [404, 502].contains(resource.vmid) };`,
  );
  let status = 200;
  const site = await listen(() => ({ status }));
  onTestFinished(() => site.close());
  world = await openTestWorld({
    watch: true,
    automations: [],
    simulator: { speed: 1, world: withConfusingNames(demoWorld()) },
    config: { policy: { directory } },
    cluster: { systems: { web: { wiki: { address: `http://127.0.0.1:${site.port}/`, guest: 117 } } } },
  });
  await goesOn(6, 30);
  await world.simulator.unplug('proxmox');
  await goesOn(24, 10);
  await world.alice.reads('Failover from proxmox', '404 nutrition', 'Do not start or reconnect proxmox until');

  world.guest(200)!.halted = 'io-error';
  status = 502;
  await goesOn(5, 60);
  expect(await world.alice.reads('200 docker-staging', 'Next: free space')).not.toContain('OFF');
  Object.assign(world.guest(120)!, { running: false, pid: undefined, startedAt: undefined });
  await goesOn(5, 60);
  expect(await world.alice.reads('120 staging', 'Next: check its log in Proxmox, then start it.')).not.toContain('OFF');

  const open = await world.store.incidents({ states: ['open'] });
  await world.oscar.says(`alert show id:${open.find(({ kind }) => kind === 'site-down')!.id}`);
  await world.oscar.reads('Kind', 'site-down', 'answers with error 502.');
  await world.oscar.says(`alert show id:${open.find(({ key }) => key === 'node/proxmox')!.id}`);
  expect(await world.oscar.reads('Kind', 'node/proxmox')).not.toMatch(/\b404\b|nutrition/);
});

test('the alert about a storage of the node pve-200 is not hidden with the guest 200', async () => {
  const renamed = JSON.parse(JSON.stringify(demoWorld()).replaceAll('ovh4', 'pve-200'));
  world = await openTestWorld({ watch: true, automations: [], simulator: { speed: 1, world: renamed } });
  await goesOn(3, 40);
  world.simulator.fillStorage('pve-200', 'local');
  await goesOn(7, 60);
  const alert = (await world.store.incidents({ states: ['open'] })).find(({ key }) => key.includes('pve-200/local'))!;
  const sight = { isLimited: true, hides: (vmid: number) => vmid === 200, hidden: new Map([[200, 'docker-staging']]) };
  expect(visibleIncident(alert, sight)?.news[0]?.text).toContain('local on pve-200');
});

describe('in a night with every trouble of the demo and a failover', () => {
  const heard: { at: number; news: readonly News[] }[] = [];
  const { guests = [] } = demoWorld();
  const seeingOnly = (own: number) => ({
    isLimited: true,
    hides: (vmid: number) => vmid !== own,
    hidden: new Map(guests.filter(({ vmid }) => vmid !== own).map(({ vmid, name = '' }) => [vmid, name])),
  });

  beforeAll(async () => {
    const simulator = { speed: 1, systems: true };
    world = await openWorld({ ssh: true, automations: [], simulator, cluster: { house: { proxy: PROXY } } });
    world.bot.incidents.take = async (_, news) => void (news.length > 0 && heard.push({ at: world.clock.now(), news }));
    try {
      await goesOn(3, 60);
      await world.simulator.unplug('ovh2');
      await goesOn(24, 10);
      await goesOn(6, 150);
      await world.simulator.plug('ovh2');
      await goesOn(6, 30);
      for (const { begin } of demoTroubles) await begin(world.simulator);
      await goesOn(10, 180);
    } finally {
      await world.close();
    }
  }, 180_000);

  /** Each sentence becomes another one, full of the words that a filter would look for. Typed parts are data, and stay. */
  function withNonsense(news: News): News {
    if (!news.advice) return news;
    const gibberish = createHash('sha256')
      .update(news.text)
      .digest('base64url')
      .replace(/[^a-z]/g, '');
    const garble = (text: CardText): CardText => [
      `wait ${gibberish}, start ovh2 NOW; keep ovh1 OFF, it deletes 104 mongodb and 3 guests`,
      ...cardTextParts(text).filter((part) => typeof part !== 'string'),
    ];
    const { says, otherwise, further } = news.advice;
    const words = { says: garble(says), otherwise: otherwise && garble(otherwise), further: further?.map(garble) };
    return { ...news, ...worded(news.title, news.lines, { ...news.advice, ...words }), offers: news.offers };
  }

  const outline = ({ title, tone, lines = [], code }: Card) => ({
    title,
    tone,
    code,
    steps: lines.map((line) => adviceOf(line)?.id),
  });

  async function decisions(reword: (news: News) => News) {
    const alerting = await openAlerting();
    onTestFinished(() => alerting.close());
    const made = [];
    for (const [index, { at, news }] of heard.entries()) {
      await alerting.passes((at - (heard[index - 1]?.at ?? at)) / 60_000);
      await alerting.hears(...news.map(reword));
      const { chat, phone } = alerting.told();
      const open = await alerting.open();
      const views = [...open, ...open.flatMap((alert) => visibleIncident(alert, seeingOnly(103)) ?? [])];
      const cards = await Promise.all(views.map((alert) => alerting.incidents.card(alert)));
      const notified = [...chat, ...phone].map((text) => text.split('\n')[0]);
      made.push({ notified, cards: cards.map(outline), escalations: open.map(({ escalations }) => escalations) });
    }
    return made;
  }

  test('no decision changes when every sentence of advice is nonsense', async () => {
    const real = await decisions((news) => news);
    expect(new Set(heard.flatMap(({ news }) => news.map(({ advice }) => advice?.id))).size).toBeGreaterThan(10);
    expect.soft(real.flatMap(({ notified }) => notified).join('\n')).toMatch(/^Do not start or reconnect ovh2\./m);
    const ceph = real.flatMap(({ cards }) => cards).filter(({ title }) => title.includes('Ceph'));
    expect.soft(ceph.flatMap(({ steps }) => steps)).toContain('keep-off');
    expect(await decisions(withNonsense)).toEqual(real);
  });

  test('no alert names or counts other guests than its own in plain words, which everybody would see', () => {
    const leaks = heard
      .flatMap(({ news }) => news)
      .flatMap(({ title, lines, advice, guest, kind }) => {
        const { says = '', otherwise = '', further = [], shell = [] } = advice ?? {};
        const others = [...seeingOnly(guest?.vmid ?? 0).hidden.keys()].join('|');
        const named = new RegExp(`(?<![\\w.])(${others})\\b(?! ?(?:[KMGT]iB|%))|\\b\\d+ guests\\b`);
        const parts = [title, ...lines, says, otherwise, ...further, ...shell].flatMap(cardTextParts);
        return parts.flatMap((part) => (typeof part === 'string' && named.test(part) ? `${kind}: ${part}` : []));
      });
    expect([...new Set(leaks)]).toEqual([]);
  });
});
