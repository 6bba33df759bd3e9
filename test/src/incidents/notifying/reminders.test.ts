import { expect, test } from 'vitest';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import { NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { findAskedOffer, isReminderDue, reminderCard } from '../../../../src/incidents/notifying/reminders.ts';
import { OPS } from '../../../support/fakes/bot-world.ts';
import { cardContext, failover, moved, news, of, T, unreachable } from '../failover/failover-samples.ts';
import { HOUR, MINUTE, open, openQuiet } from '../news-world.ts';
import { openStorageAlerting } from '../storage-alerting.ts';

test('reminders count from when it became critical, and stop when it no longer is', async () => {
  const { alerting, news } = await openStorageAlerting();
  const disk = (percent: number, severity: News['severity']) =>
    news({ kind: 'disk-full', severity, parts: percent > 95 ? ['95 %'] : [], text: `Disk ${percent} % full` });
  await alerting.hears(disk(91, 'warning'));
  await alerting.passes(3 * 24 * 60);
  await alerting.hears(disk(100, 'critical'));
  await alerting.passes(15);
  const [{ id } = { id: '' }] = await alerting.open();
  const reminder = await alerting.store.message(`incident/${id}/web:alerts/reminder/1`);
  expect(reminder?.card.title).toBe('STILL OPEN after 15 min: Disk 100 % full');
  await alerting.hears(disk(91, 'warning'));
  await alerting.passes(45);
  expect(await alerting.incidents.get(id)).toMatchObject({ state: 'open', reminders: 1 });
});

test('an unacknowledged critical alert is repeated in three reminders: after 15 minutes, an hour and four', () => {
  const due = (incident: Incident, minutes: number) => isReminderDue(incident, T * 1000 + minutes * 60_000);
  expect([14, 15].map((minutes) => due(failover, minutes))).toEqual([false, true]);
  const reminded = (reminders: number, minute: number) => ({
    ...failover,
    reminders,
    remindedAt: (T + minute * 60) * 1000,
  });
  expect([59, 60].map((minutes) => due(reminded(1, 15), minutes))).toEqual([false, true]);
  expect([239, 240].map((minutes) => due(reminded(2, 60), minutes))).toEqual([false, true]);
  expect(due({ ...failover, heldFor: 'silenced' }, 60)).toBe(false);
  expect(due({ ...failover, acknowledged: { by: 'x', at: 0 } }, 60)).toBe(false);
  expect(due({ ...failover, severity: 'error' }, 60)).toBe(false);
  expect(due({ ...failover, reminders: 3, remindedAt: T * 1000 }, 6000)).toBe(false);
});

test('a critical is not reminded of in the moment it is told after quiet hours', async () => {
  const { world, take, tick, lost, cards } = await openQuiet();
  await take(lost());
  world.clock.passes(2 * HOUR);
  for (let n = 0; n < 3; n += 1) await tick();
  expect(cards()).toEqual([expect.stringContaining(`${NODE_UNREACHABLE}: ovh2`)]);
  await tick(16 * MINUTE);
  await world.oscar.reads('STILL OPEN', `${NODE_UNREACHABLE}: ovh2`);
});

test('a critical is not reminded of in the moment it is told after Slack was away', async () => {
  const { world, tick, lost, cards } = await open({ alerts: [{ slack: OPS, digest: false }] });
  world.slack.failNext(
    '*',
    ...Array.from({ length: 5000 }, () => ({ kind: 'http', status: 503, stored: false }) as const),
  );
  await world.bot.incidents.take('off', [lost()]);
  world.clock.passes(16 * MINUTE);
  await world.bot.incidents.tick();
  world.slack.heals();
  await world.oscar.seesAlert('node-lost', 'ovh2');
  await tick();
  expect(cards()).toHaveLength(1);
  await tick(16 * MINUTE);
  await world.oscar.reads('STILL OPEN after 32 min', `${NODE_UNREACHABLE}: ovh2`);
});

test('where only criticals go, a node that is lost a minute after it fell silent is called again with the others', async () => {
  const { world, take, tick, lost } = await open({
    alerts: [{ slack: OPS }, { slack: 'C000CRIT', severity: 'critical' }],
  });
  world.slack.channel('C000CRIT');
  await take(lost({ severity: 'warning' }));
  world.clock.passes(MINUTE);
  await take(lost({ phase: 'goes-on', text: `${NODE_UNREACHABLE}: ovh2, for 1 min` }));
  await tick(15 * MINUTE);
  const calls = world.slack.messages('C000CRIT').map((one) => world.slack.visibleText(one));
  expect(calls.filter((text) => text.includes('STILL OPEN'))).toHaveLength(1);
});

const silence = of({
  ...news({ kind: 'cluster-blind', phase: 'opens', incident: 'blind' }),
  ...worded('NO ANSWER', ['Its guests may be down.'], { id: 'reach-cluster', says: 'check the power.', needs: [] }),
});
const ON_SPARE = { spareRecoveries: [{ request: 'r1', nodes: ['virt1'] }] };

test.each<[string, Incident, object, RegExp]>([
  ['a node that must stay off', failover, {}, /^Do not start or reconnect ovh2/],
  ['a node that may return', of(unreachable), {}, /^Nobody has acknowledged/],
  [
    'a lost host whose guests run on a spare',
    silence,
    ON_SPARE,
    /^Start virt1 only with the guests’ network unplugged/,
  ],
  ['any other silent cluster', silence, {}, /^Nobody has acknowledged/],
])('the reminder about %s begins with the order that saves data, if there is one', (_, alert, scene, words) => {
  const { lines = [] } = reminderCard(alert, [alert], { ...cardContext, ...scene });
  expect(cardTextAsString(lines[0] ?? '')).toMatch(words);
});

test.each([
  [[103], 'Start 103 on ovh4'],
  [[103, 117, 118], 'Start guests of ovh2 elsewhere'],
])('beside a request that recovers %j, a reminder names the button %s', (vmids, label) => {
  const stillDown = [117, 118].map((vmid) => ({ vmid, type: 'lxc' as const }));
  const missingDisks = { on: 'ovh3', from: 'ovh2', copies: [{ node: 'ovh4', job: '103-0' }] };
  const alert = of(
    news({ startedAt: T, facts: { stillDown, state: 'fenced', fencedAt: T + 120 } }),
    moved(103, 'robotoff', T, { endedAt: undefined, facts: { missingDisks } }),
  );
  const plan = { guests: vmids.map((vmid) => ({ vmid })), target: {} };
  const request = { command: 'ct recover', options: {}, plan, replaces: ['recover', 'ct recover', 'vm recover'] };
  expect(findAskedOffer({ known: () => true }, alert, cardContext, [request as never])?.label).toBe(label);
});
