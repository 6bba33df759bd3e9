import { expect, test } from 'vitest';
import { alertSince } from '../../../../src/core/alerts/incident.ts';
import { HOUR } from '../../../../src/core/basics/time-units.ts';
import { MONITORING_STARTED } from '../../../../src/core/text/common-words.ts';
import { textOf } from '../alerts-without-chat.ts';
import { DOWN, guestDown, NOW, openWithOutcomes, runs, T, UNREAD } from './sample-outcomes.ts';

test('an alert that was wrongly closed is raised again, stays while nothing is known, and ends on a success', async () => {
  const { alerting, monitored, lastCard } = await openWithOutcomes([runs(101, DOWN)]);
  await alerting.hears(guestDown({}));
  await alerting.passes(10);
  await alerting.hears(guestDown({ phase: 'ends', kind: 'guest-up', text: '101 runs again' }));
  alerting.told();
  await alerting.passes(1);
  expect(await alerting.open()).toEqual([]);
  await alerting.passes(5);
  expect(alerting.told().chat).toEqual([expect.stringMatching(/^Guest DOWN: 101 g101\n.*its start failed/)]);
  expect((await alerting.open()).map(alertSince)).toEqual([NOW - 3_600_000]);
  monitored.all = [runs(101, UNREAD)];
  await alerting.passes(60);
  [monitored.all, monitored.checkedAt] = [[runs(101)], alerting.seconds() - HOUR];
  await alerting.passes(1);
  expect(await alerting.open()).toHaveLength(1);
  monitored.checkedAt = undefined;
  await alerting.passes(1);
  expect(await lastCard()).toMatchObject({ tone: 'good', title: 'Resolved: 101 g101 OK again' });
  expect(alerting.told().chat).toEqual([]);
});

test('such an alert ends without a tick when its guest is gone', async () => {
  const { alerting, monitored, lastCard } = await openWithOutcomes([runs(101, DOWN)]);
  await alerting.passes(5);
  monitored.all = [];
  await alerting.passes(1);
  expect(await lastCard()).toMatchObject({ tone: 'plain', title: 'No longer seen: 101 g101' });
});

test('a guest whose node has an alert gets no second one', async () => {
  const { alerting } = await openWithOutcomes([runs(101, DOWN)]);
  await alerting.hears(guestDown({ kind: 'node-lost', incident: 'node/pve1', guest: undefined, text: 'pve1 is away' }));
  await alerting.passes(10);
  expect(await alerting.open()).toHaveLength(1);
});

test('a problem from before the start that is confirmed late is on the first card alone, and pages nobody', async () => {
  const { alerting, monitored, firstCard } = await openWithOutcomes(
    [runs(101, { state: 'excused', until: T + HOUR, by: 'a second look' })],
    { isNew: true },
  );
  expect(await firstCard()).toMatchObject({ tone: 'plain' });
  monitored.all = [runs(101, DOWN)];
  await alerting.passes(4);
  await alerting.hears(guestDown({ severity: 'critical', facts: { isFromBefore: true } }));
  await alerting.passes(60);
  const text = textOf(await firstCard());
  expect(text).toContain(`${MONITORING_STARTED}: 1 existing problem`);
  expect(text.match(/101 g101/g)).toHaveLength(1);
  expect(alerting.told()).toEqual({ chat: [], phone: [] });
});
