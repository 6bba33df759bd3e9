import { expect, test } from 'vitest';
import { openAt } from '../../../handlers/schedules/standing-clock.ts';
import { HOUR } from '../../../integration/ssh-access/ssh-access.ts';
import { moment } from '../../../support/setup/time.ts';

test.each([
  ['spring skips', '2027-03-28T01:59'],
  ['autumn has twice', '2027-10-31T02:00+02:00'],
])('with digest.at at a time that %s, the daily report comes once each night', async (_when, at) => {
  const { world, cards, turnTo } = await openAt(at, { cluster: { digest: { at: '02:30' } } });
  await world.bot.incidents.take('off', []);
  const seen: number[] = [];
  for (const hours of [0, 0.5, 1, 1.5, 23]) {
    await turnTo(moment(at) + hours * HOUR);
    seen.push(cards('Daily report').length);
  }
  expect(seen).toEqual([0, 1, 1, 1, 1]);
  await turnTo(moment(at) + 26 * HOUR);
  expect(cards('Daily report')).toHaveLength(2);
});
