import { expect, test } from 'vitest';
import { rulesWeekly } from '../../../handlers/schedules/rules-weekly.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { moment } from '../../support/setup/time.ts';
import { openAt } from './standing-clock.ts';

test('the weekly list comes on Monday at nine by the clocks of the cluster, also after they were changed', async () => {
  const { world, cards, turnTo } = await openAt('2027-03-22T08:59:59', { automations: [rulesWeekly] });
  const listsAt = async (at: string) => {
    await turnTo(moment(at));
    return cards('weekly list').length;
  };
  expect(await listsAt('2027-03-22T08:59:59.999')).toBe(0);
  expect(await listsAt('2027-03-22T09:00')).toBe(1);
  await world.restart();
  expect(await listsAt('2027-03-22T09:00:30')).toBe(1);
  expect(await listsAt('2027-03-29T08:59:59')).toBe(1);
  expect(await listsAt('2027-03-29T09:00')).toBe(2);
});

test('the weekly list is not posted in a channel that filters by tag', async () => {
  const world = await openTestWorld({ cluster: { alerts: [{ slack: OPS, tags: ['dev'] }] } });
  world.guest(103)!.config.protection = 0;
  await world.runs('rules-weekly');
  await world.settled();
  expect(world.oscar.sees()).toEqual([]);
});
