import { expect, test } from 'vitest';
import { NODE_UNREACHABLE } from '../../../../src/core/text/common-words.ts';
import { BRIMFUL, declare, FAILED } from '../../core/alerts/silenced-site.ts';
import { openMultiClusterAlerting } from '../several-clusters.ts';
import { openWithPhone } from './pager-world.ts';

test('a critical alert calls the pager once, with a silent follow-up when it is acknowledged or resolved', async () => {
  const { phone, world, take, lost } = await openWithPhone({ fields: { topic: 'night', priority: 5 } });
  await take(lost());
  await world.bot.pagers.pass();
  expect(phone.got).toEqual([
    expect.objectContaining({
      state: 'alerting',
      title: expect.stringContaining(`${NODE_UNREACHABLE}: ovh2`),
      message: expect.stringContaining('do not start them elsewhere'),
      severity: 'critical',
      cluster: 'off',
      topic: 'night',
      priority: 5,
    }),
  ]);
  const [incident] = await world.store.incidents({ states: ['open'] });
  await world.bot.incidents.acknowledge(incident!.id, 'oscar');
  await take();
  await take(lost({ kind: 'node-back', severity: 'info', phase: 'ends', text: 'ovh2 is back' }));
  expect(phone.got.map(({ state, id }) => [state, id])).toEqual(
    ['alerting', 'acknowledged', 'ok'].map((state) => [state, incident!.id]),
  );
  // The end of it must not ring.
  expect(phone.got.map(({ priority }) => priority)).toEqual([5, undefined, undefined]);
});

test('an error is not sent to the pager, and a snooze holds back a page until it ends', async () => {
  const { phone, world, take, waitFor, lost, failedBackup } = await openWithPhone();
  await take(failedBackup());
  phone.status = 500;
  await take(lost());
  const critical = (await world.store.incidents({ states: ['open'] })).find(({ severity }) => severity === 'critical');
  await world.bot.incidents.snooze(critical!.id, 'oscar', world.clock.now() + 3_600_000, 'known');
  phone.status = 200;
  await waitFor(60_000);
  expect(phone.got).toEqual([]);
  await waitFor(3_600_000);
  expect(phone.got.map(({ state }) => state)).toEqual(['alerting']);
});

test('a silence resolves the page of a posted alert and stops its reminders, until it is undone', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], () => BRIMFUL);
  await declare(site, { storage: 'nas' });
  await site.pass(60);
  expect(site.pages).toEqual(['phone alerting: Brimful', 'phone ok: Expected: Brimful']);
  expect(site.notified).toEqual([]);
  await declare(site, null);
  expect(site.notified.map(({ by }) => by)).toEqual(['chat', 'pager']);
});

test('an alert that was silenced beforehand pages nobody, and one that is closed by hand is resolved', async () => {
  const site = await openMultiClusterAlerting();
  await site.report(['a'], () => ({ ...FAILED, severity: 'critical' }));
  await declare(site, { alerts: [FAILED.incident], closes: (await site.store.incidents({}))[0]!.id });
  await declare(site, { storage: 'nas', until: '20261122T000000Z' });
  await site.report(['a'], () => BRIMFUL);
  expect(site.pages).toEqual(['phone alerting: Failed', 'phone ok: Closed: Failed']);
});
