import { expect, onTestFinished, test } from 'vitest';
import type { News } from '../../../src/core/alerts/news.ts';
import { incidentCardKey } from '../../../src/messages/keys.ts';
import { openPlatformWorld } from '../../support/fakes/platform-world.ts';
import { openAlerting, textOf } from './alerts-without-chat.ts';
import { news } from './news-world.ts';

const NODE = { incident: 'node/pve2', node: 'pve2' };
const lost = (state = 'lost') =>
  news({ ...NODE, kind: 'node-lost', severity: 'critical', text: `pve2 is ${state}`, facts: { state } });
const back = news({ ...NODE, kind: 'node-back', severity: 'info', phase: 'ends', text: 'pve2 is back' });
const votes = (more: Partial<News> = {}) =>
  news({
    kind: 'votes-unexpected',
    severity: 'warning',
    incident: 'quorum/votes',
    text: 'Votes LOWERED',
    parts: ['expected votes'],
    facts: { lowered: 1 },
    ...more,
  });
const LOWERED = expect.stringContaining('Votes LOWERED');

async function duringOutage(settings?: Parameters<typeof openAlerting>[0]) {
  const alerting = await openAlerting(settings);
  onTestFinished(alerting.close);
  await alerting.hears(lost());
  alerting.told();
  return alerting;
}

test('lowered votes stay out of the channel until they have outlasted the outage', async () => {
  const { hears, passes, told } = await duringOutage();
  await hears(votes());
  await passes(600);
  await hears(back);
  await passes(0);
  await passes(5);
  expect(told().chat).toEqual([]);
  await passes(1);
  expect(told().chat).toEqual([LOWERED]);
});

test.each([
  ['the missing node still runs', lost('cut off')],
  ['configured votes change too', votes({ phase: 'goes-on', parts: ['expected votes', 'pve1'] })],
])('lowered votes are posted as soon as %s', async (_, worse) => {
  const { hears, passes, told } = await duringOutage();
  await hears(votes());
  await hears(worse);
  await passes(0);
  expect(told().chat).toContainEqual(LOWERED);
});

test.each<[string, Partial<News>]>([
  ['gets worse', { severity: 'error' }],
  ['is about another node too', { node: undefined, nodes: ['pve1', 'pve2'] }],
])('a warning about the Ceph disks of the failed node is posted only when it %s', async (_, worse) => {
  const { hears, told } = await duringOutage();
  const advice = { id: 'bring-back-nodes', says: 'bring back pve2.', needs: ['pve2'] };
  const ceph = {
    ...news({ kind: 'ceph-health', severity: 'warning', incident: 'ceph', node: 'pve2', text: 'Ceph' }),
    advice,
  };
  await hears(ceph);
  expect(told().chat).toEqual([]);
  await hears({ ...ceph, phase: 'goes-on', ...worse });
  expect(told().chat).toEqual([expect.stringMatching(/^Ceph/)]);
});

test('a channel that has no card of the outage gets the lowered votes itself', async () => {
  const { hears, told } = await duringOutage({ alerts: [{ web: 'all' }, { web: 'votes', kinds: ['votes-*'] }] });
  await hears(votes());
  expect(told().chat).toEqual([LOWERED]);
});

test('another fault is posted and paged, and its green end leads to the outage for as long as that lasts', async () => {
  const { hears, passes, told, store, incidents } = await duringOutage();
  await passes(1);
  await hears(news({ severity: 'critical' }));
  const failed = [expect.stringContaining('117 wiki')];
  expect(told()).toEqual({ chat: failed, phone: failed });

  await hears(news({ kind: 'backup-succeeded', severity: 'info', phase: 'ends', text: '117 is backed up' }));
  const [ended] = await store.incidents({ states: ['resolved'] });
  expect(textOf(await incidents.card(ended!))).toContain('pve2 is still unreachable. The next step is in alert');
  await hears(back);
  expect(textOf(await incidents.card(ended!))).not.toContain('pve2');
});

test('on Discord, the lowered votes are in the thread of the outage too', async () => {
  const { bot, wire, store, config, close } = await openPlatformWorld('Discord');
  onTestFinished(close);
  const { place } = wire.driver;
  Object.assign(config.clusters['off']!, {
    alerts: [{ discord: place.channel, severity: 'warning', kinds: [], tags: [], pools: [], mentions: [] }],
  });
  const posted = async (one: News, suffix = '') => {
    await bot.incidents.take('off', [one]);
    await bot.outbox.settled();
    const alert = (await store.incidents({})).find(({ key }) => key === one.incident)!;
    return (await store.message(`${incidentCardKey(alert.id, place)}${suffix}`))!.posted!;
  };
  const { message } = await posted(lost());
  expect(await posted(votes(), '/outage')).toMatchObject({ platform: 'discord', thread: message });
});
